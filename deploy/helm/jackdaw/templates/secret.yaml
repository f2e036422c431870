{{- with include "jackdaw.generatedPasswords" . | fromJson }}
# Passwords are generated once. Like the volumes, which hold their hashes, they outlive the release.
apiVersion: v1
kind: Secret
metadata:
  {{- include "jackdaw.metadata" (dict "root" $ "name" (include "jackdaw.authSecret" $) "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
type: Opaque
data:
  {{- range $key, $password := . }}
  {{ $key }}: {{ b64enc $password | quote }}
  {{- end }}
{{- end }}
{{- if include "jackdaw.metricsSecret" . }}
---
# The login for /metrics. A ServiceMonitor takes even the user's name from a secret.
apiVersion: v1
kind: Secret
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-metrics" (include "jackdaw.fullname" .)) "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
type: Opaque
data:
  username: {{ b64enc "metrics" | quote }}
  {{- with include "jackdaw.generatedMetricsPassword" . }}
  password: {{ b64enc . | quote }}
  {{- end }}
{{- end }}
{{- with include "jackdaw.secretProxy" . }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "jackdaw.metadata" (dict "root" $ "name" (printf "%s-http-proxy" (include "jackdaw.fullname" $))) | nindent 2 }}
type: Opaque
data:
  url: {{ b64enc . | quote }}
{{- end }}
