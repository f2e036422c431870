// franz-go's load for the sick-broker benchmark. bench/sick-broker/client-loads.ts describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const partitions, period = 3, 500 * time.Millisecond

var (
	ctx                                    = context.Background()
	source, target, group, transactionalID = os.Args[2], os.Args[3], os.Args[4], os.Args[5]
)

func main() {
	go produce()
	go consume()
	transact()
}

func produce() {
	client := connect()
	for n := int64(0); ; n++ {
		sequence := n
		for _, record := range records("produce", n) {
			client.Produce(ctx, record, func(sent *kgo.Record, err error) { report("produce", sent.Partition, sequence, err) })
		}
		time.Sleep(period)
	}
}

func consume() {
	client := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(source))
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { report("consume", 0, 0, err) })
		fetches.EachRecord(func(record *kgo.Record) { report("consume", record.Partition, record.Offset, nil) })
	}
}

func transact() {
	client := connect(kgo.TransactionalID(transactionalID))
	for n := int64(0); ; n++ {
		err := client.BeginTransaction()
		if err == nil {
			err = client.ProduceSync(ctx, records("transact", n)...).FirstErr()
		}
		if err == nil {
			err = client.EndTransaction(ctx, kgo.TryCommit)
		}
		report("transact", 0, n, err)
		if err != nil {
			client.Close()
			client = connect(kgo.TransactionalID(transactionalID))
		}
		time.Sleep(period)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, setting := range os.Args[6:] {
		name, text, _ := strings.Cut(setting, "=")
		duration, err := time.ParseDuration(text)
		if err != nil {
			panic(err)
		}
		options = append(options, map[string]kgo.Opt{
			"DialTimeout":            kgo.DialTimeout(duration),
			"FetchMaxWait":           kgo.FetchMaxWait(duration),
			"MetadataMinAge":         kgo.MetadataMinAge(duration),
			"ProduceRequestTimeout":  kgo.ProduceRequestTimeout(duration),
			"RequestTimeoutOverhead": kgo.RequestTimeoutOverhead(duration),
		}[name])
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		panic(err)
	}
	return client
}

func records(role string, n int64) (all []*kgo.Record) {
	for partition := int32(0); partition < partitions; partition++ {
		all = append(all, &kgo.Record{Topic: target, Partition: partition, Value: fmt.Appendf(nil, "%s %s %d", group, role, n)})
	}
	return all
}

func report(role string, partition int32, n int64, err error) {
	outcome := "ok"
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		outcome = "error"
	}
	fmt.Println(role, partition, n, outcome)
}
