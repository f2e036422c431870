// A kafka-go producer and consumer for the failover measurement, with the error handling of its README.
package main

import (
	"context"

	"github.com/segmentio/kafka-go"
)

func newProducer() func([]byte) error {
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic}
	return func(id []byte) error {
		return writer.WriteMessages(context.Background(), kafka.Message{Key: id, Value: id})
	}
}

func consume() {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: group, Topic: topic})
	for {
		record := must(reader.ReadMessage(context.Background()))
		process(record.Partition, record.Offset, record.Value)
	}
}
