{{- if include "jackdaw.hasNetworkPolicy" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "jackdaw.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Only this release's brokers may reach the inter-broker ports.
    - from:
        - podSelector:
            matchLabels:
              {{- include "jackdaw.selector" . | nindent 14 }}
    - ports:
        - port: client
        - port: admin
        {{- if include "jackdaw.consolePort" . }}
        - port: console
        {{- end }}
        {{- if include "jackdaw.extraProtocol" . }}
        - port: extra
        {{- end }}
        {{- if include "jackdaw.registryPort" . }}
        - port: registry
        {{- end }}
        {{- if not (or .Values.networkPolicy.enabled .Values.networkPolicy.clients .Values.networkPolicy.externalClients) }}
        # By default, only the inter-broker port is closed. Sidecars may listen on any other.
        - { port: 1, endPort: 9092 }
        - { port: 9094, endPort: 65535 }
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ quote $.Release.Name }}
              app.kubernetes.io/component: job
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if .Values.external.enabled }}
    - ports:
        - port: external
      {{- with include "jackdaw.externalPeers" . }}
      from:
        {{- . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
