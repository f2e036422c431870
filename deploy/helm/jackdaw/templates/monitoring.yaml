{{- $metrics := .Values.metrics }}
{{- if $metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "labels" $metrics.serviceMonitor.labels) | nindent 2 }}
spec:
  # Scrape the service that lists each broker exactly once. Its name becomes the job label.
  selector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
      app.kubernetes.io/component: brokers
  endpoints:
    - port: admin
      interval: {{ $metrics.serviceMonitor.interval }}
      scheme: {{ include "jackdaw.scheme" . | lower }}
      {{- with include "jackdaw.metricsSecret" . }}
      basicAuth:
        username: { name: {{ include "jackdaw.fullname" $ }}-metrics, key: username }
        password: { name: {{ quote . }}, key: password }
      {{- end }}
      {{- if include "jackdaw.hasTls" . }}
      tlsConfig:
        ca: { secret: { name: {{ include "jackdaw.tlsSecret" . | quote }}, key: ca.crt } }
        serverName: {{ include "jackdaw.host" . }}
      {{- end }}
{{- end }}
{{- if dig "prometheusRule" "enabled" false $metrics }}
{{- /* Restrict every query to this release's brokers, so that the clusters of one Prometheus are not added up. */}}
{{- $scope := printf "namespace=%q,job=%q" .Release.Namespace (include "jackdaw.headless" .) }}
{{- $rules := (first (.Files.Get "files/alerts.yml" | fromYaml).groups).rules }}
{{- range $rules }}
{{- $expr := regexReplaceAll "\\b((?:kafka|jackdaw|process)_[a-z_]+|ALERTS)" .expr (printf "${1}{%s}" $scope) }}
{{- $_ := set . "expr" ($expr | replace "}{" "," | replace "job=~\"jackdaw.*\"" $scope) }}
{{- end }}
{{- /*
A pod that cannot be scheduled is not a target, so BrokerDown does not cover it. Without the chart's ServiceMonitor, having no
target at all may only mean that the brokers are scraped under other labels.
*/}}
{{- $targets := printf (ternary "(count(up{%s}) or vector(0))" "count(up{%s})" (not (empty $metrics.serviceMonitor.enabled))) $scope }}
{{- $rules = append $rules (dict
  "alert" "BrokersMissing"
  "expr" (printf "%s < %d" $targets (int .Values.replicaCount))
  "for" "5m"
  "labels" (dict "severity" "warning")
  "annotations" (dict
    "summary" (printf "Only {{ $value }} of %d brokers have a running pod" (int .Values.replicaCount))
    "runbook_url" "docs/operate/kubernetes.md#node-failure"
  )
) }}
{{- range $rules }}
{{- $_ := merge .labels (dict "namespace" $.Release.Namespace "job" (include "jackdaw.headless" $)) }}
{{- if $metrics.prometheusRule.repositoryUrl }}
{{- $_ := set .annotations "runbook_url" (printf "%s/%s" (trimSuffix "/" $metrics.prometheusRule.repositoryUrl) .annotations.runbook_url) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "labels" $metrics.prometheusRule.labels) | nindent 2 }}
spec:
  groups:
    - name: jackdaw
      rules:
        {{- toYaml $rules | nindent 8 }}
{{- end }}
{{- if $metrics.dashboards.enabled }}
---
# Grafana's sidecar imports ConfigMaps with this label.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-dashboards" (include "jackdaw.fullname" .)) "labels" $metrics.dashboards.labels) | nindent 2 }}
data:
  jackdaw.json: |
    {{- .Files.Get "dashboards/jackdaw.json" | nindent 4 }}
{{- end }}
