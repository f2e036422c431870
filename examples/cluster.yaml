# yaml-language-server: $schema=../docs/apply.schema.json
# The topics and the queue that the examples use. Apply this with: bin/jackdaw apply -f examples/cluster.yaml
topics:
  - name: example.orders
    partitions: 3
    configs:
      retention.ms: 30d
  - name: example.invoices
    partitions: 3
    configs:
      retention.ms: 365d

queues:
  - name: example.mail
    attempts: 3
    backoff: 1s
