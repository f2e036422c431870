// A sarama producer and consumer for the failover measurement, with the error handling of its consumer group example.
package main

import (
	"context"

	"github.com/IBM/sarama"
)

func newProducer() func([]byte) error {
	producer := must(sarama.NewSyncProducer(brokers, nil))
	return func(id []byte) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.ByteEncoder(id), Value: sarama.ByteEncoder(id)})
		return err
	}
}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error { return nil }

func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case record, isOpen := <-claim.Messages():
			if !isOpen {
				return nil
			}
			process(int(record.Partition), record.Offset, record.Value)
			session.MarkMessage(record, "")
		case <-session.Context().Done():
			return nil
		}
	}
}

func consume() {
	consumer := must(sarama.NewConsumerGroup(brokers, group, sarama.NewConfig()))
	for {
		if err := consumer.Consume(context.Background(), []string{topic}, handler{}); err != nil {
			panic(err)
		}
	}
}
