nodeSelector: { pool: kafka }
tolerations: [{ key: dedicated, operator: Equal, value: kafka, effect: NoSchedule }]
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: { matchLabels: { app.kubernetes.io/name: jackdaw } }
priorityClassName: system-cluster-critical
rack: { enabled: true }
requireSeparateNodes: true
