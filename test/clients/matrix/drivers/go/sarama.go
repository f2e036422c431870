// Tests the features of one version of sarama (IBM, formerly Shopify).
package main

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

var admin sarama.ClusterAdmin

func main() {
	codec := func(codec sarama.CompressionCodec) func(string) error {
		return func(topic string) error {
			return roundTrip(topic, func(config *sarama.Config) { config.Producer.Compression = codec })
		}
	}
	all := features{
		"records":        codec(sarama.CompressionNone),
		"gzip":           codec(sarama.CompressionGZIP),
		"snappy":         codec(sarama.CompressionSnappy),
		"lz4":            codec(sarama.CompressionLZ4),
		"zstd":           codec(sarama.CompressionZSTD),
		"idempotence":    func(topic string) error { return roundTrip(topic, beIdempotent) },
		"transactions":   transactions,
		"headers":        headers,
		"groups":         groups,
		"times":          times,
		"topic-admin":    topicAdmin,
		"group-admin":    groupAdmin,
		"delete-records": deleteRecords,
	}
	for name, feature := range all {
		all[name] = withAdmin(feature)
	}
	try(all)
}

// withAdmin creates new connections for each feature, because older versions do not reconnect.
func withAdmin(feature func(string) error) func(string) error {
	return func(topic string) (err error) {
		if admin, err = sarama.NewClusterAdmin(bootstrap, newConfig()); err != nil {
			return err
		}
		defer admin.Close()
		return feature(topic)
	}
}

// Every sarama version knows Kafka 2.1, which has all the features tested here.
func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_1_0_0
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	if authorities := trusted(); authorities != nil {
		config.Net.TLS.Enable, config.Net.TLS.Config = true, authorities
		config.Net.SASL.Enable = true
		config.Net.SASL.User, config.Net.SASL.Password = os.Getenv("MATRIX_PLAIN_USER"), os.Getenv("MATRIX_PLAIN_PASSWORD")
	}
	return config
}

func beIdempotent(config *sarama.Config) {
	config.Producer.Idempotent = true
	config.Net.MaxOpenRequests = 1
}

func roundTrip(topic string, change func(*sarama.Config)) error {
	values := hundredValues()
	messages := make([]*sarama.ProducerMessage, len(values))
	for i, value := range values {
		key := sarama.StringEncoder(fmt.Sprint("k", i))
		messages[i] = &sarama.ProducerMessage{Topic: topic, Partition: int32(i % 3), Key: key, Value: sarama.StringEncoder(value)}
	}
	var read []*sarama.ConsumerMessage
	return first(
		func() error { return create(topic, 3) },
		func() error { return produce(messages, change) },
		func() (err error) { read, err = readAll(topic, 3, len(values)); return },
		func() error { return expect("100 records, each once", sameSet(valuesOf(read), values)) },
	)
}

// transactor is the transactional API that producers implement since sarama 1.37.
type transactor interface {
	sarama.SyncProducer
	BeginTxn() error
	CommitTxn() error
	AbortTxn() error
	AddMessageToTxn(message *sarama.ConsumerMessage, groupID string, metadata *string) error
}

func newTransactor(id string) (transactor, error) {
	config := newConfig()
	beIdempotent(config)
	transaction := reflect.ValueOf(config).Elem().FieldByName("Producer").FieldByName("Transaction")
	if !transaction.IsValid() {
		return nil, errAbsent
	}
	transaction.FieldByName("ID").SetString(id)
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	if err != nil {
		return nil, err
	}
	return producer.(transactor), nil
}

func transactions(topic string) error {
	older, err := newTransactor(topic)
	if err != nil {
		return err
	}
	begin := func(producer transactor, value string, offset int64) func() error {
		return func() error {
			message := &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)}
			// This commits the message's offset plus one.
			copied := &sarama.ConsumerMessage{Topic: topic, Offset: offset - 1}
			return first(
				producer.BeginTxn,
				func() (err error) { _, _, err = producer.SendMessage(message); return },
				func() error { return producer.AddMessageToTxn(copied, topic, nil) },
			)
		}
	}
	if err := first(
		func() error { return create(topic, 1) },
		begin(older, "aborted", 1), older.AbortTxn,
		begin(older, "committed", 2), older.CommitTxn,
		begin(older, "fenced", 3),
	); err != nil {
		return err
	}
	newer, err := newTransactor(topic)
	if err != nil {
		return err
	}
	defer newer.Close()
	var read []*sarama.ConsumerMessage
	return first(
		func() error { return expect("the older producer to be fenced", older.CommitTxn() != nil) },
		begin(newer, "newer", 4), newer.CommitTxn,
		func() (err error) { read, err = readAll(topic, 1, 2); return },
		func() error {
			values := valuesOf(read)
			return expect(fmt.Sprint("what was committed, not ", values), fmt.Sprint(values) == "[committed newer]")
		},
		func() error {
			return until("the offset of the last commit", func() (bool, error) {
				offsets, err := admin.ListConsumerGroupOffsets(topic, map[string][]int32{topic: {0}})
				return err == nil && offsets.GetBlock(topic, 0).Offset == 4, err
			})
		},
	)
}

func headers(topic string) error {
	sent := []sarama.RecordHeader{
		{Key: []byte("a"), Value: []byte("1")}, {Key: []byte("a"), Value: []byte("2")}, {Key: []byte("empty"), Value: []byte{}},
	}
	messages := []*sarama.ProducerMessage{
		{Topic: topic, Value: sarama.StringEncoder("value"), Headers: sent, Timestamp: time.Unix(firstMs/1000, 0)},
		{Topic: topic, Key: sarama.StringEncoder("key"), Timestamp: time.Unix(firstMs/1000+1, 0)},
	}
	var read []*sarama.ConsumerMessage
	return first(
		func() error { return create(topic, 1) },
		func() error { return produce(messages, nil) },
		func() (err error) { read, err = readAll(topic, 1, 2); return },
		func() error {
			got := ""
			for _, header := range read[0].Headers {
				got += fmt.Sprintf("%s=%s ", header.Key, header.Value)
			}
			return expect("the headers as sent, not "+got, got == "a=1 a=2 empty= ")
		},
		func() error {
			isSame := read[0].Timestamp.Unix() == firstMs/1000 && read[1].Timestamp.Unix() == firstMs/1000+1
			return expect("the timestamps as sent", isSame)
		},
		func() error { return expect("a tombstone", read[1].Value == nil) },
	)
}

// member is a consumer group handler, plus the loop that rejoins after each rebalance.
type member struct {
	group sarama.ConsumerGroup
	stop  context.CancelFunc
	ended chan error

	mutex    sync.Mutex
	read     map[string]bool
	assigned int
}

func join(topic string) (*member, error) {
	group, err := sarama.NewConsumerGroup(bootstrap, topic, newConfig())
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	one := &member{group: group, stop: stop, ended: make(chan error, 1), read: map[string]bool{}}
	go func() {
		var err error
		for ctx.Err() == nil && err == nil {
			err = group.Consume(ctx, []string{topic}, one)
		}
		one.ended <- err
	}()
	return one, nil
}

func (one *member) Setup(session sarama.ConsumerGroupSession) error {
	one.mutex.Lock()
	defer one.mutex.Unlock()
	one.assigned = 0
	for _, partitions := range session.Claims() {
		one.assigned += len(partitions)
	}
	return nil
}

func (one *member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (one *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		one.mutex.Lock()
		one.read[string(message.Value)] = true
		one.mutex.Unlock()
		session.MarkMessage(message, "")
	}
	return nil
}

func (one *member) has(read, assigned int) bool {
	one.mutex.Lock()
	defer one.mutex.Unlock()
	return (read < 0 || len(one.read) == read) && (assigned < 0 || one.assigned == assigned)
}

func (one *member) close() error {
	one.stop()
	err := <-one.ended
	if closed := one.group.Close(); err == nil {
		err = closed
	}
	return err
}

// Consumed messages are marked, and committed when the member leaves.
func groups(topic string) error {
	var one, two, restarted *member
	return first(
		func() error { return create(topic, 4) },
		func() error { return produceRound(topic, "first", 4) },
		func() (err error) { one, err = join(topic); return },
		func() error {
			return until("the first member to read all", func() (bool, error) { return one.has(4, 4), nil })
		},
		func() (err error) { two, err = join(topic); return },
		func() error {
			return until("two partitions for each of two members", func() (bool, error) { return one.has(-1, 2) && two.has(-1, 2), nil })
		},
		func() error { return two.close() },
		func() error {
			return until("all partitions for the one that stays", func() (bool, error) { return one.has(-1, 4), nil })
		},
		func() error { return untilCommitted(topic) },
		func() error { return one.close() },
		func() error { return produceRound(topic, "second", 4) },
		func() (err error) { restarted, err = join(topic); return },
		func() error {
			return until("what came after the restart", func() (bool, error) { return restarted.has(4, -1), nil })
		},
		func() error { return restarted.close() },
		func() error {
			isRest := restarted.read["second-0"] && restarted.read["second-3"]
			return expect(fmt.Sprint("only what was not committed, not ", restarted.read), isRest)
		},
	)
}

// untilCommitted waits until offset 1 is committed for four partitions. Older versions lose marked offsets in a rebalance.
func untilCommitted(topic string) error {
	return until("the commits", func() (bool, error) {
		offsets, err := admin.ListConsumerGroupOffsets(topic, map[string][]int32{topic: {0, 1, 2, 3}})
		if err != nil {
			return false, err
		}
		for i := int32(0); i < 4; i++ {
			if block := offsets.GetBlock(topic, i); block == nil || block.Offset != 1 {
				return false, nil
			}
		}
		return true, nil
	})
}

func times(topic string) error {
	client, err := sarama.NewClient(bootstrap, newConfig())
	if err != nil {
		return err
	}
	defer client.Close()
	if err := create(topic, 1); err != nil {
		return err
	}
	for i := int64(0); i < 3; i++ {
		message := &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("x"), Timestamp: time.Unix(firstMs/1000+i, 0)}
		if err := produce([]*sarama.ProducerMessage{message}, nil); err != nil {
			return err
		}
	}
	for _, one := range [][2]int64{{firstMs + 500, 1}, {sarama.OffsetOldest, 0}, {sarama.OffsetNewest, 3}} {
		offset, err := client.GetOffset(topic, 0, one[0])
		if err != nil || offset != one[1] {
			return fmt.Errorf("expected offset %d for time %d, not %d, %v", one[1], one[0], offset, err)
		}
	}
	return nil
}

func topicAdmin(topic string) error {
	value := "3600000"
	return first(
		func() error { return create(topic, 2) },
		func() error {
			return admin.AlterConfig(sarama.TopicResource, topic, map[string]*string{"retention.ms": &value}, false)
		},
		func() error {
			return until("the changed configuration", func() (bool, error) {
				resource := sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}}
				entries, err := admin.DescribeConfig(resource)
				return len(entries) == 1 && entries[0].Value == value, err
			})
		},
		func() error { return admin.CreatePartitions(topic, 5, nil, false) },
		func() error {
			return until("five partitions", func() (bool, error) {
				topics, err := admin.ListTopics()
				return topics[topic].NumPartitions == 5, err
			})
		},
		func() error { return admin.DeleteTopic(topic) },
		func() error {
			return until("it is gone", func() (bool, error) {
				topics, err := admin.ListTopics()
				_, isLeft := topics[topic]
				return !isLeft, err
			})
		},
	)
}

func groupAdmin(topic string) error {
	var one *member
	listed := func() (bool, error) {
		groups, err := admin.ListConsumerGroups()
		_, isListed := groups[topic]
		return isListed, err
	}
	return first(
		func() error { return create(topic, 1) },
		func() error { return produceRound(topic, "x", 1) },
		func() (err error) { one, err = join(topic); return },
		func() error { return until("a record", func() (bool, error) { return one.has(1, 1), nil }) },
		func() error { return until("it is listed", listed) },
		func() error {
			described, err := admin.DescribeConsumerGroups([]string{topic})
			if err != nil {
				return err
			}
			return expect("one member", len(described) == 1 && len(described[0].Members) == 1)
		},
		func() error { return one.close() },
		func() error { return admin.DeleteConsumerGroup(topic) },
		func() error {
			return until("it is gone", func() (bool, error) { isListed, err := listed(); return !isListed, err })
		},
	)
}

func deleteRecords(topic string) error {
	var read []*sarama.ConsumerMessage
	return first(
		func() error { return create(topic, 1) },
		func() error { return produceRound(topic, "a", 1) },
		func() error { return produceRound(topic, "b", 1) },
		func() error { return admin.DeleteRecords(topic, map[int32]int64{0: 1}) },
		func() (err error) { read, err = readAll(topic, 1, 1); return },
		func() error { return expect("the rest", string(read[0].Value) == "b-0") },
	)
}

func create(topic string, partitions int32) error {
	return admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: partitions, ReplicationFactor: 3}, false)
}

func produce(messages []*sarama.ProducerMessage, change func(*sarama.Config)) error {
	config := newConfig()
	if change != nil {
		change(config)
	}
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	return producer.SendMessages(messages)
}

// produceRound sends one record to each partition.
func produceRound(topic, name string, partitions int) error {
	var messages []*sarama.ProducerMessage
	for i, value := range round(name)[:partitions] {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Partition: int32(i), Value: sarama.StringEncoder(value)})
	}
	return produce(messages, nil)
}

func readAll(topic string, partitions, count int) ([]*sarama.ConsumerMessage, error) {
	consumer, err := sarama.NewConsumer(bootstrap, newConfig())
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	all := make(chan *sarama.ConsumerMessage)
	for i := 0; i < partitions; i++ {
		one, err := consumer.ConsumePartition(topic, int32(i), sarama.OffsetOldest)
		if err != nil {
			return nil, err
		}
		defer one.AsyncClose()
		go func() {
			for message := range one.Messages() {
				all <- message
			}
		}()
	}
	var read []*sarama.ConsumerMessage
	timeout := time.After(patience)
	for len(read) < count {
		select {
		case message := <-all:
			read = append(read, message)
		case <-timeout:
			return nil, fmt.Errorf("waited %v for %d records, %d came", patience, count, len(read))
		}
	}
	return read, nil
}

func valuesOf(messages []*sarama.ConsumerMessage) []string {
	values := make([]string, len(messages))
	for i, message := range messages {
		values[i] = string(message.Value)
	}
	return values
}
