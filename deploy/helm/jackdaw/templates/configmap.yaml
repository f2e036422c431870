{{- include "jackdaw.checks" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
data:
  server.properties: |
    {{- include "jackdaw.properties" . | trim | nindent 4 }}
  # A broker's ID is its pod's ordinal. The first brokers form the quorum, and the others bootstrap from them.
  start.sh: |
    set -eu
    id=${POD_NAME##*-}
    name=${POD_NAME%-*}
    domain={{ include "jackdaw.domain" . }}
    voters='' members=''
    i=0
    while [ "$i" -lt {{ int64 .Values.voters }} ]; do
      voters=$voters,$i@$name-$i.$domain:9093
      members=$members,$name-$i.$domain:9093
      i=$((i + 1))
    done
    if [ "$id" -lt {{ int64 .Values.voters }} ]; then
      quorum=controller.quorum.voters=${voters#,}
    else
      quorum=controller.quorum.bootstrap.servers=${members#,}
    fi
    advertised=CLIENT://$POD_NAME.$domain:9092,CONTROLLER://$POD_NAME.$domain:9093
    {{- if .Values.external.enabled }}
    advertised=$advertised,EXTERNAL://$(sed -n "$((id + 1))p" /etc/jackdaw-external/addresses)
    {{- end }}
    exec jackdaw server start --config /etc/jackdaw/server.properties --node-id "$id" --set "$quorum" --advertised-listeners "$advertised"
  # Client config for the CLI inside the pods.
  cluster.properties: |
    bootstrap.servers={{ include "jackdaw.bootstrap" . }}
    security.protocol={{ .Values.listeners.client.protocol }}
    {{- if include "jackdaw.hasLogins" . }}
    sasl.mechanism=SCRAM-SHA-512
    sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${directory:/run/secrets/jackdaw/logins:admin-password}";
    {{- end }}
    {{- if include "jackdaw.hasTls" . }}
    ssl.truststore.type=PEM
    ssl.truststore.location=/run/secrets/jackdaw/tls/ca.crt
    {{- end }}
{{- if .Values.external.enabled }}
---
# A separate ConfigMap, so that adding a broker does not restart the others.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jackdaw.fullname" . }}-external
  {{- include "jackdaw.metadata" . | nindent 2 }}
data:
  addresses: |
    {{- range $i := until (int .Values.replicaCount) }}
    {{- $host := printf "%s-%d.%s" (include "jackdaw.fullname" $) $i $.Values.external.domain }}
    {{- if lt $i (len $.Values.external.hosts) }}{{ $host = index $.Values.external.hosts $i }}{{ end }}
    {{- $port := $.Values.external.port }}
    {{- if eq $.Values.external.type "NodePort" }}{{ $port = index $.Values.external.nodePorts $i }}{{ end }}
    {{ $host }}:{{ int64 $port }}
    {{- end }}
{{- end }}
