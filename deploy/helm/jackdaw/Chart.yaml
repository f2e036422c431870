apiVersion: v2
name: jackdaw
description: A Kafka-protocol broker cluster
type: application
version: 1.4.0
appVersion: 0.8.0
kubeVersion: '>=1.27.0-0'
keywords: [kafka, broker, queue, streaming]
