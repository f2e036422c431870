{{- if .Values.tls.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "jackdaw.metadata" (dict "root" .) | nindent 2 }}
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
