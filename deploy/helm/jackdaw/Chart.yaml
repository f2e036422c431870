apiVersion: v2
name: jackdaw
description: A Kafka-protocol broker cluster
type: application
version: 1.5.0
appVersion: 0.9.0
# Kubernetes 1.35.0 to 1.35.3 replace no pod while one is unready, so no upgrade could repair a broker (kubernetes#137409).
kubeVersion: '>=1.27.0-0 <1.35.0-0 || >=1.35.4-0'
keywords: [kafka, broker, queue, streaming]
