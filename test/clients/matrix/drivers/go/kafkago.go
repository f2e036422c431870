// Tests the features of one kafka-go version.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
)

var (
	ctx    = context.Background()
	client = &kafka.Client{Addr: kafka.TCP(bootstrap...), Timeout: 20 * time.Second}
)

func main() {
	codec := func(codec kafka.Compression) func(string) error {
		return func(topic string) error { return roundTrip(topic, codec) }
	}
	try(features{
		"records":     codec(0),
		"gzip":        codec(kafka.Gzip),
		"snappy":      codec(kafka.Snappy),
		"lz4":         codec(kafka.Lz4),
		"zstd":        codec(kafka.Zstd),
		"headers":     headers,
		"groups":      groups,
		"times":       times,
		"topic-admin": topicAdmin,
		"group-admin": groupAdmin,
	})
}

func roundTrip(topic string, codec kafka.Compression) error {
	values := hundredValues()
	messages := make([]kafka.Message, len(values))
	for i, value := range values {
		messages[i] = kafka.Message{Key: []byte(fmt.Sprint("k", i)), Value: []byte(value)}
	}
	var read []kafka.Message
	return first(
		func() error { return create(topic, 3) },
		func() error { return produce(topic, codec, messages...) },
		func() (err error) { read, err = readAll(topic, len(values)); return },
		func() error { return expect("100 records, each once", sameSet(valuesOf(read), values)) },
	)
}

func headers(topic string) error {
	sent := []kafka.Header{{Key: "a", Value: []byte("1")}, {Key: "a", Value: []byte("2")}, {Key: "empty", Value: []byte{}}}
	message := kafka.Message{Value: []byte("value"), Headers: sent, Time: time.UnixMilli(firstMs)}
	tombstone := kafka.Message{Key: []byte("key"), Time: time.UnixMilli(firstMs + 1)}
	var read []kafka.Message
	return first(
		func() error { return create(topic, 1) },
		func() error { return produce(topic, 0, message, tombstone) },
		func() (err error) { read, err = readAll(topic, 2); return },
		func() error {
			return expect(fmt.Sprint("the headers as sent, not ", read[0].Headers), fmt.Sprint(read[0].Headers) == fmt.Sprint(sent))
		},
		func() error {
			isSame := read[0].Time.UnixMilli() == firstMs && read[1].Time.UnixMilli() == firstMs+1
			return expect("the timestamps as sent", isSame)
		},
		func() error { return expect("a tombstone", read[1].Value == nil) },
	)
}

// member consumes in the background. kafka-go does not expose its assignment, so the test asks the coordinator.
type member struct {
	reader *kafka.Reader
	values chan string
}

func join(topic string) *member {
	one := &member{values: make(chan string, 100), reader: kafka.NewReader(kafka.ReaderConfig{
		Brokers: bootstrap, GroupID: topic, Topic: topic, StartOffset: kafka.FirstOffset, MaxWait: 100 * time.Millisecond,
		HeartbeatInterval: 300 * time.Millisecond,
	})}
	go func() {
		for {
			// ReadMessage commits each message that it returns.
			message, err := one.reader.ReadMessage(ctx)
			if err != nil {
				close(one.values)
				return
			}
			one.values <- string(message.Value)
		}
	}()
	return one
}

func (one *member) take(count int) ([]string, error) {
	var values []string
	timeout := time.After(patience)
	for len(values) < count {
		select {
		case value := <-one.values:
			values = append(values, value)
		case <-timeout:
			return values, fmt.Errorf("waited %v for %d records of a group, %v came", patience, count, values)
		}
	}
	return values, nil
}

// untilShared waits until each member has the given number of partitions.
func untilShared(group string, counts ...int) error {
	return until(fmt.Sprint("partitions shared as ", counts), func() (bool, error) {
		described, err := client.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})
		if err != nil || len(described.Groups) != 1 || len(described.Groups[0].Members) != len(counts) {
			return false, err
		}
		for i, one := range described.Groups[0].Members {
			if len(one.MemberAssignments.Topics) != 1 || len(one.MemberAssignments.Topics[0].Partitions) != counts[i] {
				return false, nil
			}
		}
		return true, nil
	})
}

func groups(topic string) error {
	if err := create(topic, 4); err != nil {
		return err
	}
	if err := produceRound(topic, "first", 4); err != nil {
		return err
	}
	one := join(topic)
	if _, err := one.take(4); err != nil {
		return err
	}
	two := join(topic)
	if err := untilShared(topic, 2, 2); err != nil {
		return err
	}
	if err := first(two.reader.Close, func() error { return untilShared(topic, 4) }, one.reader.Close); err != nil {
		return err
	}
	if err := produceRound(topic, "second", 4); err != nil {
		return err
	}
	restarted := join(topic)
	defer restarted.reader.Close()
	after, err := restarted.take(4)
	if err != nil {
		return err
	}
	return expect(fmt.Sprint("only what was not committed, not ", after), sameSet(after, round("second")))
}

func times(topic string) error {
	if err := create(topic, 1); err != nil {
		return err
	}
	for i := int64(0); i < 3; i++ {
		if err := produce(topic, 0, kafka.Message{Value: []byte("x"), Time: time.UnixMilli(firstMs + 1000*i)}); err != nil {
			return err
		}
	}
	inBetween := kafka.TimeOffsetOf(0, time.UnixMilli(firstMs+500))
	wanted := []kafka.OffsetRequest{inBetween, kafka.FirstOffsetOf(0), kafka.LastOffsetOf(0)}
	listed, err := client.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: wanted}})
	if err != nil {
		return err
	}
	found := listed.Topics[topic][0]
	_, isFound := found.Offsets[1]
	return first(
		func() error { return expect(fmt.Sprint("offset 1, not ", found), isFound) },
		func() error { return expect("begin and end", found.FirstOffset == 0 && found.LastOffset == 3) },
	)
}

func topicAdmin(topic string) error {
	partitions := func() (int, error) {
		metadata, err := client.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}})
		if err != nil {
			return 0, err
		}
		return len(metadata.Topics[0].Partitions), nil
	}
	resource := kafka.DescribeConfigRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic}
	return first(
		func() error { return create(topic, 2) },
		func() error {
			change := kafka.IncrementalAlterConfigsRequestConfig{Name: "retention.ms", Value: "3600000"}
			altered := kafka.IncrementalAlterConfigsRequestResource{
				ResourceType: kafka.ResourceTypeTopic, ResourceName: topic, Configs: []kafka.IncrementalAlterConfigsRequestConfig{change},
			}
			request := &kafka.IncrementalAlterConfigsRequest{Resources: []kafka.IncrementalAlterConfigsRequestResource{altered}}
			_, err := client.IncrementalAlterConfigs(ctx, request)
			return err
		},
		func() error {
			return until("the changed configuration", func() (bool, error) {
				request := &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{resource}}
				described, err := client.DescribeConfigs(ctx, request)
				if err != nil {
					return false, err
				}
				for _, entry := range described.Resources[0].ConfigEntries {
					if entry.ConfigName == "retention.ms" {
						return entry.ConfigValue == "3600000", nil
					}
				}
				return false, nil
			})
		},
		func() error {
			more := kafka.TopicPartitionsConfig{Name: topic, Count: 5}
			_, err := client.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{Topics: []kafka.TopicPartitionsConfig{more}})
			return err
		},
		func() error {
			return until("five partitions", func() (bool, error) { count, err := partitions(); return count == 5, err })
		},
		func() error {
			_, err := client.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}})
			return err
		},
		func() error {
			return until("it is gone", func() (bool, error) { count, err := partitions(); return count == 0, err })
		},
	)
}

func groupAdmin(topic string) error {
	if err := first(func() error { return create(topic, 1) }, func() error { return produceRound(topic, "x", 1) }); err != nil {
		return err
	}
	isListed := func() (bool, error) {
		for _, server := range bootstrap {
			listed, err := client.ListGroups(ctx, &kafka.ListGroupsRequest{Addr: kafka.TCP(server)})
			if err != nil {
				return false, err
			}
			for _, group := range listed.Groups {
				if group.GroupID == topic {
					return true, nil
				}
			}
		}
		return false, nil
	}
	one := join(topic)
	return first(
		func() error { _, err := one.take(1); return err },
		func() error { return until("it is listed", isListed) },
		func() error { return untilShared(topic, 1) },
		one.reader.Close,
		func() error {
			_, err := client.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{topic}})
			return err
		},
		func() error {
			return until("it is gone", func() (bool, error) { isThere, err := isListed(); return !isThere, err })
		},
	)
}

func create(topic string, partitions int) error {
	config := kafka.TopicConfig{Topic: topic, NumPartitions: partitions, ReplicationFactor: 3}
	created, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{config}})
	if err != nil {
		return err
	}
	return created.Errors[topic]
}

func produce(topic string, codec kafka.Compression, messages ...kafka.Message) error {
	writer := &kafka.Writer{
		Addr: kafka.TCP(bootstrap...), Topic: topic, Balancer: &kafka.RoundRobin{}, RequiredAcks: kafka.RequireAll,
		Compression: codec, BatchTimeout: 10 * time.Millisecond,
	}
	defer writer.Close()
	return writer.WriteMessages(ctx, messages...)
}

// produceRound sends one record to each partition.
func produceRound(topic, name string, partitions int) error {
	var messages []kafka.Message
	for _, value := range round(name)[:partitions] {
		messages = append(messages, kafka.Message{Value: []byte(value)})
	}
	return produce(topic, 0, messages...)
}

func readAll(topic string, count int) ([]kafka.Message, error) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: bootstrap, GroupID: topic + "-reader", Topic: topic, StartOffset: kafka.FirstOffset, MaxWait: 100 * time.Millisecond,
	})
	defer reader.Close()
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var read []kafka.Message
	for len(read) < count {
		message, err := reader.ReadMessage(limited)
		if err != nil {
			return nil, err
		}
		read = append(read, message)
	}
	return read, nil
}

func valuesOf(messages []kafka.Message) []string {
	values := make([]string, len(messages))
	for i, message := range messages {
		values[i] = string(message.Value)
	}
	return values
}
