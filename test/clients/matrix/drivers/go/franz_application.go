// A franz-go producer and consumer for the failover measurement, with the error handling of its README.
package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

func newProducer() func([]byte) error {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...)))
	return func(id []byte) error {
		return client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Key: id, Value: id}).FirstErr()
	}
}

func consume() {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic)))
	for {
		fetches := client.PollFetches(context.Background())
		if errs := fetches.Errors(); len(errs) > 0 {
			panic(fmt.Sprint(errs))
		}
		fetches.EachRecord(func(record *kgo.Record) { process(int(record.Partition), record.Offset, record.Value) })
	}
}
