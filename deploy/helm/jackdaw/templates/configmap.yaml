{{/* Appends the options that configure this pod's node to the shell's arguments. */}}
{{- define "jackdaw.nodeOptions" -}}
# A broker's ID is its pod's ordinal. The first pods are the voters.
id=${POD_NAME##*-}
domain={{ include "jackdaw.domain" . }}
servers='' others='' is_voter=false
for voter in {{ until (int .Values.voters) | join " " }}; do
  host=${POD_NAME%-*}-$voter.$domain
  servers=$servers,$host:9093
  if [ "$voter" = "$id" ]; then is_voter=true; else others="$others $host"; fi
done
advertised=CLIENT://$POD_NAME.$domain:9092,CONTROLLER://$POD_NAME.$domain:9093
{{- if include "jackdaw.extraProtocol" . }}
advertised=$advertised,EXTRA://$POD_NAME.$domain:9094
{{- end }}
{{- if .Values.external.enabled }}
advertised=$advertised,EXTERNAL://$(sed -n "$((id + 1))p" /etc/jackdaw-external/addresses)
{{- end }}
set -- "$@" --config /etc/jackdaw/server.properties --node-id "$id" --advertised-listeners "$advertised" \
  --set "controller.quorum.bootstrap.servers=${servers#,}" --set "controller.quorum.auto.join.enable=$is_voter"
{{- end -}}

{{- define "jackdaw.start" -}}
set -eu
{{ include "jackdaw.nodeOptions" . }}
{{- if .Values.rack.enabled }}
if [ -z "${JACKDAW_BROKER_RACK:-}" ]; then
  warning="rack.enabled has no effect, because this pod has no label topology.kubernetes.io/zone."
  warning="$warning Pods get it from their node since Kubernetes 1.35: label the node $JACKDAW_MACHINE, and restart the pod"
  echo "warning: $warning" >&2
  set -- "$@" --set "jackdaw.rack.warning=$warning"
fi
{{- end }}
data=${JACKDAW_LOG_DIRS:-/var/lib/jackdaw}
if [ ! -e "${data%%,*}/meta.properties" ]; then
  # The container's first process ignores SIGTERM unless it has a handler, which runs only during `wait`.
  trap 'exit 143' TERM
  # The number of pods is read from a file, because a change to this script restarts all brokers.
  . /etc/jackdaw/installed.sh
  non_voters=$(seq -s ' ' -f "${POD_NAME%-*}-%g.$domain" {{ int .Values.voters }} $((installed_replicas - 1)))
  node /etc/jackdaw/await-voters.mjs "$id" "$domain" "$others" "$non_voters" &
  status=0
  wait $! || status=$?
  case $status in
    0) ;;
    10) jackdaw server format "$@" --standalone ;;
    *) exit "$status" ;;
  esac
fi
exec jackdaw server start "$@"
{{- end -}}

{{/* Runs `jackdaw restore` for this pod's node. As in a new cluster, the first pod is the first voter, and the others join it. */}}
{{- define "jackdaw.restore" -}}
set -eu
as_node() {
  {{- include "jackdaw.nodeOptions" . | nindent 2 }}
  jackdaw "$@"
}
data=${JACKDAW_LOG_DIRS:-/var/lib/jackdaw}
case $* in
  *--broker-ids*) ;;
  *) set -- "$@" --broker-ids {{ until (int .Values.replicaCount) | join "," }} ;;
esac
case ${POD_NAME##*-}:$* in
  0:*--dry-run*) ;;
  0:*) ls "${data%%,*}" 2> /dev/null | grep -qvx lost+found || as_node server format --standalone > /dev/null ;;
esac
as_node restore "$@"
{{- end -}}

{{/*
The startup probe. It stops a rolling restart at a broker that rejects a login which the ready brokers accept. A login that fails
everywhere, as after a lost secret, is not this broker's fault, and must not keep it from starting.
*/}}
{{- define "jackdaw.hasStarted" -}}
domain={{ include "jackdaw.domain" . }}
service={{ include "jackdaw.fullname" . }}.${domain#*.}
log_in() {
  jackdaw -b "$1:9092" cluster ping --timeout 5s > /dev/null && return
  [ -f /etc/jackdaw/broker.properties ] && jackdaw --profile broker -b "$1:9092" cluster ping --timeout 5s > /dev/null
}
node -e "{{ include "jackdaw.scheme" . | lower }}.get({ port: 9644, host: '127.0.0.1', path: '/health/live', rejectUnauthorized: false })
  .on('response', ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1)).on('error', () => process.exit(1))" ||
  { echo 'the broker is still starting' && exit 1; }
timeout 2 bash -c ": < /dev/tcp/$service/9092" || exit 0
log_in "$POD_NAME.$domain" && exit 0
log_in "$service" || exit 0
echo 'the other brokers accept the login of the jackdaw command, but this broker does not: check config and the certificate'
exit 1
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "jackdaw.metadata" (dict "root" .) | nindent 2 }}
data:
  server.properties: |
    {{- include "jackdaw.properties" . | trim | nindent 4 }}
  start.sh: |
    {{- include "jackdaw.start" . | nindent 4 }}
  {{- if .Values.restoreMode }}
  restore.sh: |
    {{- include "jackdaw.restore" . | nindent 4 }}
  {{- end }}
  has-started.sh: |
    {{- include "jackdaw.hasStarted" . | nindent 4 }}
  await-voters.mjs: |
    {{- .Files.Get "files/await-voters.mjs" | trim | nindent 4 }}
  # Client configs for the CLI inside the pods.
  cluster.properties: |
    {{- include "jackdaw.profile" (dict "root" . "user" "admin") | nindent 4 }}
  {{- if hasPrefix "SASL_" (include "jackdaw.clientProtocol" .) }}
  broker.properties: |
    {{- include "jackdaw.profile" (dict "root" . "user" "broker") | nindent 4 }}
  {{- end }}
  {{- if .Values.users }}
  # The next upgrade or rollback revokes those that its values lack.
  rights.json: {{ include "jackdaw.rights" . | quote }}
  {{- end }}
  # The next upgrade or rollback is checked against these.
  installed.sh: |
    installed_replicas={{ int .Values.replicaCount }}
    installed_voters={{ int .Values.voters }}
    installed_pods={{ include "jackdaw.podChecksum" . }}
    installed_separate_nodes={{ not (empty .Values.requireSeparateNodes) }}
    installed_restore_mode={{ not (empty .Values.restoreMode) }}
    installed_links={{ include "jackdaw.links" . }}
    installed_storage={{ include "jackdaw.shellQuote" (include "jackdaw.storage" .) | indent 4 | trim }}
{{- if and .Values.persistence.enabled (include "jackdaw.canLookUp" .) }}
---
# This outlives the release, so that an installation over its volumes gets the same protocol.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-protocol" (include "jackdaw.fullname" .)) "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
data:
  client: {{ include "jackdaw.clientProtocol" . }}
{{- end }}
{{- if .Values.external.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "jackdaw.metadata" (dict "root" . "name" (printf "%s-external" (include "jackdaw.fullname" .))) | nindent 2 }}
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
