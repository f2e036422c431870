// Tests the features of one version of franz-go and kadm.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var (
	ctx   = context.Background()
	admin = kadm.NewClient(must(newClient()))
)

func newClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(connecting(options...)...)
}

// connecting adds the bootstrap servers and any credentials to the options.
func connecting(options ...kgo.Opt) []kgo.Opt {
	options = append(options, kgo.SeedBrokers(bootstrap...))
	if authorities := trusted(); authorities != nil {
		user := scram.Auth{User: os.Getenv("MATRIX_USER"), Pass: os.Getenv("MATRIX_PASSWORD")}
		options = append(options, kgo.DialTLSConfig(authorities), kgo.SASL(user.AsSha512Mechanism()))
	}
	return options
}

func main() {
	try(features{
		"records": func(topic string) error { return roundTrip(topic) },
		"gzip":    func(topic string) error { return roundTrip(topic, kgo.ProducerBatchCompression(kgo.GzipCompression())) },
		"snappy": func(topic string) error {
			return roundTrip(topic, kgo.ProducerBatchCompression(kgo.SnappyCompression()))
		},
		"lz4":          func(topic string) error { return roundTrip(topic, kgo.ProducerBatchCompression(kgo.Lz4Compression())) },
		"zstd":         func(topic string) error { return roundTrip(topic, kgo.ProducerBatchCompression(kgo.ZstdCompression())) },
		"idempotence":  func(topic string) error { return roundTrip(topic, kgo.MaxBufferedRecords(1000)) },
		"transactions": transactions,
		"headers":      headers,
		"groups":       func(topic string) error { return groups(topic) },
		"assigned-groups": func(topic string) error {
			if len(serverSide) == 0 {
				return errAbsent
			}
			return groups(topic, serverSide...)
		},
		"times":          times,
		"topic-admin":    topicAdmin,
		"group-admin":    groupAdmin,
		"delete-records": deleteRecords,
	})
}

// The options that enable KIP-848 groups. Empty in versions that do not support them.
var serverSide []kgo.Opt

func must(client *kgo.Client, err error) *kgo.Client {
	if err != nil {
		panic(err)
	}
	return client
}

// The producer is idempotent by default.
func roundTrip(topic string, options ...kgo.Opt) error {
	if len(options) == 0 {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	values := hundredValues()
	records := make([]*kgo.Record, len(values))
	for i, value := range values {
		records[i] = &kgo.Record{Topic: topic, Key: []byte(fmt.Sprint("k", i)), Value: []byte(value)}
	}
	var read []*kgo.Record
	return first(
		func() error { return create(topic, 3) },
		func() error { return produce(records, options...) },
		func() (err error) { read, err = readAll(topic, len(values)); return },
		func() error { return expect("100 records, each once", sameSet(valuesOf(read), values)) },
	)
}

// A transact session commits its output together with the input offsets.
func transactions(topic string) error {
	source := topic + "-source"
	if err := first(
		func() error { return create(topic, 1) },
		func() error { return create(source, 1) },
		func() error { return produceRound(source, "x", 1) },
	); err != nil {
		return err
	}
	older, err := newSession(topic, source)
	if err != nil {
		return err
	}
	defer older.Close()
	send := func(session *kgo.GroupTransactSession, value string) error {
		return session.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr()
	}
	transact := func(session *kgo.GroupTransactSession, value string, commit kgo.TransactionEndTry) error {
		if err := until("a record to copy", func() (bool, error) { return hasRecords(session), nil }); err != nil {
			return err
		}
		var isCommitted bool
		return first(
			session.Begin,
			func() error { return send(session, value) },
			func() (err error) { isCommitted, err = session.End(ctx, commit); return },
			func() error { return expect("the end that was asked for", isCommitted == bool(commit)) },
		)
	}
	if err := first(
		func() error { return transact(older, "aborted", kgo.TryAbort) },
		func() error { return transact(older, "committed", kgo.TryCommit) },
		older.Begin,
		func() error { return send(older, "fenced") },
	); err != nil {
		return err
	}
	newer, err := takeOver(topic)
	if err != nil {
		return err
	}
	defer newer.Close()
	var read []*kgo.Record
	return first(
		func() error { return newer.ProduceSync(ctx, kgo.StringRecord("newer")).FirstErr() },
		func() error {
			return expect("the older producer to be fenced", older.Client().EndTransaction(ctx, kgo.TryCommit) != nil)
		},
		func() error { return newer.EndTransaction(ctx, kgo.TryCommit) },
		func() (err error) {
			read, err = readAll(topic, 2, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
			return
		},
		func() error {
			values := valuesOf(read)
			return expect(fmt.Sprint("what was committed, not ", values), fmt.Sprint(values) == "[committed newer]")
		},
		func() error {
			return until("the offset of the last commit", func() (bool, error) {
				offsets, err := admin.FetchOffsets(ctx, topic)
				offset, _ := offsets.Lookup(source, 0)
				return offset.At == 4, err
			})
		},
	)
}

// takeOver begins a transaction with an id that another producer is using. While the broker aborts that producer's transaction,
// it may return CONCURRENT_TRANSACTIONS. Version 1.6 treats this as fatal, so an application has to create another client.
func takeOver(id string) (client *kgo.Client, err error) {
	err = until("the abort of the earlier transaction", func() (bool, error) {
		client = must(newClient(kgo.TransactionalID(id), kgo.DefaultProduceTopic(id)))
		err := client.BeginTransaction()
		if errors.Is(err, kerr.ConcurrentTransactions) {
			client.Close()
			return false, nil
		}
		return true, err
	})
	return client, err
}

func newSession(topic, source string) (*kgo.GroupTransactSession, error) {
	return kgo.NewGroupTransactSession(connecting(
		kgo.TransactionalID(topic), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(source),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
	)...)
}

func hasRecords(session *kgo.GroupTransactSession) bool {
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	return len(session.PollFetches(short).Records()) > 0
}

func headers(topic string) error {
	sent := []kgo.RecordHeader{
		{Key: "a", Value: []byte("1")}, {Key: "a", Value: []byte("2")}, {Key: "empty", Value: []byte{}}, {Key: "none"},
	}
	records := []*kgo.Record{
		{Topic: topic, Value: []byte("value"), Headers: sent, Timestamp: time.UnixMilli(firstMs)},
		{Topic: topic, Key: []byte("key"), Timestamp: time.UnixMilli(firstMs + 1)},
	}
	if err := first(func() error { return create(topic, 1) }, func() error { return produce(records) }); err != nil {
		return err
	}
	read, err := readAll(topic, 2)
	if err != nil {
		return err
	}
	return first(
		func() error {
			return expect(fmt.Sprint("the headers as sent, not ", read[0].Headers), fmt.Sprint(read[0].Headers) == fmt.Sprint(sent))
		},
		func() error {
			isSame := read[0].Timestamp.UnixMilli() == firstMs && read[1].Timestamp.UnixMilli() == firstMs+1
			return expect("the timestamps as sent", isSame)
		},
		func() error { return expect("a tombstone", read[1].Value == nil) },
	)
}

type member struct {
	client *kgo.Client
	read   map[string]bool
	// The number of assigned partitions, which the client updates while polling.
	assigned int
}

func join(topic string, options ...kgo.Opt) *member {
	one := &member{read: map[string]bool{}}
	one.client = must(newClient(append([]kgo.Opt{
		kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.HeartbeatInterval(300 * time.Millisecond), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, news map[string][]int32) { one.assigned += len(news[topic]) }),
		kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, gone map[string][]int32) { one.assigned -= len(gone[topic]) }),
	}, options...)...))
	return one
}

func (one *member) poll() {
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	fetches := one.client.PollFetches(short)
	fetches.EachRecord(func(record *kgo.Record) { one.read[string(record.Value)] = true })
	one.client.AllowRebalance()
}

func groups(topic string, options ...kgo.Opt) error {
	if err := create(topic, 4); err != nil {
		return err
	}
	if err := produceRound(topic, "first", 4); err != nil {
		return err
	}
	one := join(topic, options...)
	hasRead := func(one *member) func() (bool, error) {
		return func() (bool, error) { one.poll(); return len(one.read) == 4, nil }
	}
	if err := until("the first member to read all", hasRead(one)); err != nil {
		return err
	}
	two := join(topic, options...)
	areEven := func() (bool, error) { one.poll(); two.poll(); return one.assigned == 2 && two.assigned == 2, nil }
	if err := until("two partitions for each of two members", areEven); err != nil {
		return err
	}
	two.client.Close()
	hasAll := func() (bool, error) { one.poll(); return one.assigned == 4, nil }
	if err := until("all partitions for the one that stays", hasAll); err != nil {
		return err
	}
	commits := map[string]map[int32]kgo.EpochOffset{topic: {}}
	for i := int32(0); i < 4; i++ {
		commits[topic][i] = kgo.EpochOffset{Epoch: -1, Offset: 1}
	}
	var refused error
	onDone := func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, _ *kmsg.OffsetCommitResponse, err error) {
		refused = err
	}
	one.client.CommitOffsetsSync(ctx, commits, onDone)
	one.client.Close()
	if err := first(func() error { return refused }, func() error { return produceRound(topic, "second", 4) }); err != nil {
		return err
	}
	restarted := join(topic, options...)
	defer restarted.client.Close()
	if err := until("what came after the restart", hasRead(restarted)); err != nil {
		return err
	}
	return expect(fmt.Sprint("only what was not committed, not ", restarted.read), sameSet(keysOf(restarted.read), round("second")))
}

func times(topic string) error {
	if err := create(topic, 1); err != nil {
		return err
	}
	for i := int64(0); i < 3; i++ {
		record := &kgo.Record{Topic: topic, Value: []byte("x"), Timestamp: time.UnixMilli(firstMs + 1000*i)}
		if err := produce([]*kgo.Record{record}); err != nil {
			return err
		}
	}
	found, err := admin.ListOffsetsAfterMilli(ctx, firstMs+500, topic)
	if err != nil {
		return err
	}
	starts, _ := admin.ListStartOffsets(ctx, topic)
	ends, _ := admin.ListEndOffsets(ctx, topic)
	return first(
		func() error {
			return expect(fmt.Sprint("offset 1, not ", found[topic][0]), found[topic][0].Offset == 1)
		},
		func() error {
			return expect("begin and end", starts[topic][0].Offset == 0 && ends[topic][0].Offset == 3)
		},
	)
}

func topicAdmin(topic string) error {
	if err := create(topic, 2); err != nil {
		return err
	}
	value := "3600000"
	change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: &value}}
	altered, err := admin.AlterTopicConfigs(ctx, change, topic)
	if err != nil || altered[0].Err != nil {
		return fmt.Errorf("alter: %v %v", err, altered)
	}
	isChanged := func() (bool, error) {
		described, err := admin.DescribeTopicConfigs(ctx, topic)
		if err != nil {
			return false, err
		}
		for _, config := range described[0].Configs {
			if config.Key == "retention.ms" && config.MaybeValue() == value {
				return true, nil
			}
		}
		return false, described[0].Err
	}
	if err := until("the changed configuration", isChanged); err != nil {
		return err
	}
	if _, err := admin.CreatePartitions(ctx, 3, topic); err != nil {
		return err
	}
	hasFive := func() (bool, error) {
		listed, err := admin.ListTopics(ctx, topic)
		return len(listed[topic].Partitions) == 5, err
	}
	if err := until("five partitions", hasFive); err != nil {
		return err
	}
	if _, err := admin.DeleteTopics(ctx, topic); err != nil {
		return err
	}
	return until("it is gone", func() (bool, error) {
		listed, err := admin.ListTopics(ctx)
		return !listed.Has(topic), err
	})
}

func groupAdmin(topic string) error {
	if err := first(func() error { return create(topic, 1) }, func() error { return produceRound(topic, "x", 1) }); err != nil {
		return err
	}
	one := join(topic)
	if err := until("a record", func() (bool, error) { one.poll(); return len(one.read) > 0, nil }); err != nil {
		return err
	}
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return err
	}
	described, err := admin.DescribeGroups(ctx, topic)
	if err != nil {
		return err
	}
	one.client.Close()
	if _, err := admin.DeleteGroups(ctx, topic); err != nil {
		return err
	}
	after, err := admin.ListGroups(ctx)
	_, isListed := listed[topic]
	_, isLeft := after[topic]
	return first(
		func() error { return err },
		func() error { return expect("it is listed", isListed) },
		func() error { return expect("one member", len(described[topic].Members) == 1) },
		func() error { return expect("it is gone", !isLeft) },
	)
}

func deleteRecords(topic string) error {
	if err := first(func() error { return create(topic, 1) }, func() error { return produceRound(topic, "x", 1) }); err != nil {
		return err
	}
	offsets := kadm.Offsets{}
	offsets.Add(kadm.Offset{Topic: topic, Partition: 0, At: 3})
	deleted, err := admin.DeleteRecords(ctx, offsets)
	if err != nil {
		return err
	}
	read, err := readAll(topic, 1)
	return first(
		func() error { return err },
		func() error { return expect("low watermark 3", deleted[topic][0].LowWatermark == 3) },
		func() error { return expect("the rest", string(read[0].Value) == "x-3") },
	)
}

func create(topic string, partitions int32) error {
	created, err := admin.CreateTopics(ctx, partitions, 3, nil, topic)
	if err != nil {
		return err
	}
	return created[topic].Err
}

func produce(records []*kgo.Record, options ...kgo.Opt) error {
	client, err := newClient(append(options, kgo.RequiredAcks(kgo.AllISRAcks()))...)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.ProduceSync(ctx, records...).FirstErr()
}

// produceRound sends four records, spread over the topic's partitions.
func produceRound(topic, name string, partitions int) error {
	var records []*kgo.Record
	for i, value := range round(name) {
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: []byte(value)})
	}
	return produce(records, kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

func readAll(topic string, count int, options ...kgo.Opt) ([]*kgo.Record, error) {
	client := must(newClient(append(
		options, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	)...))
	defer client.Close()
	var read []*kgo.Record
	err := until(fmt.Sprint(count, " records"), func() (bool, error) {
		short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		defer cancel()
		fetches := client.PollFetches(short)
		read = append(read, fetches.Records()...)
		return len(read) >= count, nil
	})
	return read, err
}

func valuesOf(records []*kgo.Record) []string {
	values := make([]string, len(records))
	for i, record := range records {
		values[i] = string(record.Value)
	}
	return values
}

func keysOf(set map[string]bool) []string {
	var keys []string
	for key := range set {
		keys = append(keys, key)
	}
	return keys
}
