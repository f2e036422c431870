openshift: true
jobs:
  resources: { limits: { cpu: 500m, memory: 256Mi } }
  podLabels: { sidecar.istio.io/inject: false }
  podAnnotations: { example.com/scrape: 'no' }
