apiVersion: v2
name: jackdaw
description: A Kafka-protocol broker cluster
type: application
version: 1.3.0
appVersion: 0.7.0
kubeVersion: '>=1.27.0-0'
keywords: [kafka, broker, queue, streaming]
