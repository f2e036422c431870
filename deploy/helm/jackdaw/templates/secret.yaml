{{- include "jackdaw.checks" . -}}
{{- if and (include "jackdaw.hasLogins" .) (not .Values.auth.existingSecret) }}
{{- $name := include "jackdaw.authSecret" . }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
# Passwords are generated once. Upgrades keep the existing ones.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
type: Opaque
data:
  {{- range list "admin-password" "broker-password" }}
  {{ . }}: {{ get $old . | default (randAlphaNum 32 | b64enc) }}
  {{- end }}
{{- end }}
