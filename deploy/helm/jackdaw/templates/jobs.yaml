{{- include "jackdaw.checks" . -}}
{{- define "jackdaw.beforeUpgrade" }}
# Brokers must be drained before an upgrade removes their pods.
leaving=''
for id in $(jackdaw broker list -o name); do
  [ "$id" -lt {{ int .Values.replicaCount }} ] || leaving="$leaving $id"
done
[ -n "$leaving" ] || exit 0
{{- if .Values.scaleDown.drain }}
jackdaw broker drain $leaving --watch
{{- else }}
if [ -n "$(jackdaw -q broker drain $leaving --dry-run -o name)" ]; then
  echo "These brokers still have replicas:$leaving. Drain them first, or set scaleDown.drain=true:" >&2
  echo "kubectl exec -n {{ .Release.Namespace }} {{ include "jackdaw.fullname" . }}-0 -- jackdaw broker drain$leaving --watch" >&2
  exit 1
fi
{{- end }}
{{- end }}
{{- define "jackdaw.afterUpgrade" }}
until jackdaw cluster info > /dev/null; do sleep 2; done
# Unregister the removed brokers. Their pods may still be terminating.
for id in $(jackdaw broker list -o name); do
  [ "$id" -lt {{ int .Values.replicaCount }} ] || until jackdaw broker remove "$id" --yes; do sleep 2; done
done
{{- range .Values.topics }}
jackdaw topic create {{ include "jackdaw.word" .name }} --if-not-exists
  {{- with .partitions }} --partitions {{ int64 . }}{{ end }}
  {{- with .replicationFactor }} --replication-factor {{ int64 . }}{{ end }}
  {{- range $key, $value := .config }} --config {{ $key }}={{ include "jackdaw.word" $value }}{{ end }}
{{- end }}
{{- range $i, $user := .Values.users }}
{{- $name := include "jackdaw.word" $user.name }}
jackdaw user list -o name | grep -qxF -- {{ $name }} || jackdaw user create {{ $name }} --password-file /run/secrets/jackdaw/users/{{ $i }}/password
{{- range $user.produce }}
jackdaw acl allow {{ $name }} produce --topic {{ include "jackdaw.word" . }}
{{- end }}
{{- range $user.consume }}
jackdaw acl allow {{ $name }} consume --topic {{ include "jackdaw.word" .topic }} --group {{ include "jackdaw.word" .group }}
{{- end }}
{{- end }}
{{- end }}
{{ include "jackdaw.job" (dict
  "root" . "name" "before-upgrade" "hooks" "pre-upgrade" "tries" 0 "seconds" .Values.scaleDown.timeoutSeconds
  "script" (include "jackdaw.beforeUpgrade" .)) }}
---
{{ include "jackdaw.job" (dict
  "root" . "name" "setup" "hooks" "post-install,post-upgrade" "tries" 3 "seconds" 900 "users" .Values.users
  "script" (include "jackdaw.afterUpgrade" .)) }}
