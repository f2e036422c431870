listeners: { client: { protocol: PLAINTEXT }, extra: { protocol: SASL_SSL } }
tls: { secretName: kafka-tls }
config: { schema.registry.port: 8081 }
networkPolicy: { enabled: true }
