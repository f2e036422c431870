apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "jackdaw.metadata" (dict "root" .) | nindent 2 }}
spec:
  serviceName: {{ include "jackdaw.headless" . }}
  replicas: {{ int64 .Values.replicaCount }}
  # The voters must start together. Updates still replace the ready pods one at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Without this, a pod that is deleted during an update may return with the old template, which prevents a repair.
    rollingUpdate: { partition: 0 }
  selector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
  template:
    {{- include "jackdaw.pod" . | nindent 4 }}
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    {{- /* A restore ends with an uninstallation, which must keep the restored volumes. */}}
    whenDeleted: {{ if .Values.restoreMode }}Retain{{ else }}{{ .Values.persistence.whenDeleted }}{{ end }}
    whenScaled: {{ .Values.persistence.whenScaled }}
  volumeClaimTemplates:
    - {{ include "jackdaw.claim" . | indent 6 | trim }}
  {{- end }}
