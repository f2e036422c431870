# The bootstrap service for clients.
apiVersion: v1
kind: Service
metadata:
  {{- include "jackdaw.metadata" (dict "root" .) | nindent 2 }}
spec:
  selector:
    {{- include "jackdaw.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    - { name: admin, port: 9644, targetPort: admin }
    {{- if include "jackdaw.extraProtocol" . }}
    - { name: extra, port: 9094, targetPort: extra }
    {{- end }}
    {{- with include "jackdaw.registryPort" . }}
    - { name: registry, port: {{ . }}, targetPort: registry }
    {{- end }}
---
# The headless service gives each broker a DNS name, which must resolve before the broker is ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (include "jackdaw.headless" .) "labels" (dict "app.kubernetes.io/component" "brokers")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "jackdaw.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092, targetPort: client }
    # A service mesh would otherwise proxy this port as HTTP/2, and respond to pings on behalf of a dead broker.
    - { name: controller, port: 9093, targetPort: controller, appProtocol: tcp }
    - { name: admin, port: 9644, targetPort: admin }
{{- if include "jackdaw.consolePort" . }}
---
# The console without /metrics, for an ingress or a load balancer.
apiVersion: v1
kind: Service
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-console" (include "jackdaw.fullname" .)) "annotations" .Values.console.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.console.service.type | default "ClusterIP" }}
  selector:
    {{- include "jackdaw.selector" . | nindent 4 }}
  ports:
    - { name: console, port: {{ include "jackdaw.consolePort" . }}, targetPort: console }
{{- end }}
{{- if .Values.external.enabled }}
{{- range $i := until (int .Values.replicaCount) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "jackdaw.metadata" (dict "root" $ "name" (printf "%s-%d-external" (include "jackdaw.fullname" $) $i) "annotations" $.Values.external.annotations) | nindent 2 }}
spec:
  type: {{ $.Values.external.type }}
  publishNotReadyAddresses: true
  selector:
    {{- include "jackdaw.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "jackdaw.fullname" $ }}-{{ $i }}
  ports:
    - name: kafka
      port: {{ int64 $.Values.external.port }}
      targetPort: external
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ index $.Values.external.nodePorts $i | int64 }}
      {{- end }}
{{- end }}
{{- end }}
