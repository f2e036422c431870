metrics:
  serviceMonitor: { enabled: true, interval: 15s, labels: { release: kube-prometheus-stack } }
  prometheusRule: { enabled: true, labels: { release: kube-prometheus-stack } }
  dashboards: { enabled: true }
console: { mode: read-only }
