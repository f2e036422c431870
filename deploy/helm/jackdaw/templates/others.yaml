{{- include "jackdaw.checks" . -}}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "jackdaw.serviceAccount" . }}
  {{- include "jackdaw.metadata" (dict "Values" (merge (dict "commonAnnotations" (merge (deepCopy .Values.serviceAccount.annotations) .Values.commonAnnotations)) .Values) "Chart" .Chart "Release" .Release) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
spec:
  secretName: {{ include "jackdaw.tlsSecret" . }}
  issuerRef:
    {{- toYaml .Values.tls.issuerRef | nindent 4 }}
  # Brokers use this certificate both for clients and for each other.
  usages: [digital signature, key encipherment, server auth, client auth]
  commonName: {{ include "jackdaw.fullname" . }}
  dnsNames:
    - '*.{{ include "jackdaw.domain" . }}'
    - {{ include "jackdaw.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
    - {{ include "jackdaw.fullname" . }}.{{ .Release.Namespace }}.svc
    - {{ include "jackdaw.fullname" . }}.{{ .Release.Namespace }}
    - {{ include "jackdaw.fullname" . }}
    {{- if .Values.external.enabled }}
    {{- with .Values.external.domain }}
    - '*.{{ . }}'
    {{- end }}
    {{- range .Values.external.hosts }}
    {{- if not (regexMatch "^[0-9.]+$|:" .) }}
    - {{ . }}
    {{- end }}
    {{- end }}
    {{- end }}
  {{- if .Values.external.enabled }}
  ipAddresses:
    {{- range .Values.external.hosts }}
    {{- if regexMatch "^[0-9.]+$|:" . }}
    - {{ . | quote }}
    {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" (dict "Values" (merge (dict "commonLabels" (merge (deepCopy .Values.metrics.serviceMonitor.labels) .Values.commonLabels)) .Values) "Chart" .Chart "Release" .Release) | nindent 2 }}
spec:
  # Scrape the service that lists each broker exactly once.
  selector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
      app.kubernetes.io/component: brokers
  endpoints:
    - port: admin
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      scheme: {{ include "jackdaw.scheme" . | lower }}
      {{- if include "jackdaw.hasTls" . }}
      tlsConfig:
        ca: { secret: { name: {{ include "jackdaw.tlsSecret" . }}, key: ca.crt } }
        serverName: {{ include "jackdaw.fullname" . }}.{{ .Release.Namespace }}.svc
      {{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Only this release's brokers and jobs may reach the inter-broker port.
    - from:
        - podSelector:
            matchLabels:
              {{- include "jackdaw.selector" . | nindent 14 }}
    - ports:
        - port: client
        - port: admin
        {{- if .Values.external.enabled }}
        - port: external
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- if .Values.metrics.dashboards.enabled }}
---
# Grafana's sidecar imports ConfigMaps with this label.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jackdaw.fullname" . }}-dashboards
  {{- include "jackdaw.metadata" (dict "Values" (merge (dict "commonLabels" (merge (deepCopy .Values.metrics.dashboards.labels) .Values.commonLabels)) .Values) "Chart" .Chart "Release" .Release) | nindent 2 }}
data:
  jackdaw.json: |
    {{- .Files.Get "dashboards/jackdaw.json" | nindent 4 }}
{{- end }}
