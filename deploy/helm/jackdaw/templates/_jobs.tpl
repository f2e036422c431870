{{/*
A hook that runs a shell script with the CLI. Takes `root`, `name`, `hooks`, `script` and `seconds`, and optionally `users`, whose
passwords it mounts. Its name label differs from the brokers', so that services do not route clients to it.
*/}}
{{- define "jackdaw.hook" -}}
{{- $root := .root -}}
{{- $jobs := $root.Values.jobs | default dict -}}
{{- $labels := dict "app.kubernetes.io/name" (printf "jackdaw-%s" .name) "app.kubernetes.io/component" "job" -}}
{{- $annotations := dict
  "helm.sh/hook" .hooks
  "helm.sh/hook-delete-policy" (ternary "before-hook-creation" "before-hook-creation,hook-succeeded" (eq .hooks "test"))
  "helm.sh/hook-output-log-policy" "hook-failed"
-}}
{{- $name := printf "%s-%s" (include "jackdaw.fullname" $root) .name -}}
{{- $podLabels := include "jackdaw.strings" (list $root.Values.commonLabels $jobs.podLabels (include "jackdaw.selector" $root | fromYaml) $labels) -}}
{{- if eq .hooks "test" -}}
{{- /* `helm test --logs` works only with a pod. */ -}}
apiVersion: v1
kind: Pod
metadata:
  {{- include "jackdaw.metadata" (dict "root" $root "name" $name "labels" (fromYaml $podLabels) "annotations" (merge $annotations ($jobs.podAnnotations | default dict))) | nindent 2 }}
spec:
  activeDeadlineSeconds: {{ int64 .seconds }}
  {{- include "jackdaw.hookPodSpec" . | nindent 2 }}
{{- else -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "jackdaw.metadata" (dict "root" $root "name" $name "labels" $labels "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int64 .seconds }}
  template:
    metadata:
      labels:
        {{- $podLabels | nindent 8 }}
      {{- with include "jackdaw.strings" (list $root.Values.commonAnnotations $jobs.podAnnotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "jackdaw.hookPodSpec" . | nindent 6 }}
{{- end -}}
{{- end -}}

{{- define "jackdaw.hookPodSpec" -}}
{{- $root := .root -}}
{{- $resources := dict "requests" (dict "cpu" "50m" "memory" "128Mi") "limits" (dict "cpu" "1" "memory" "512Mi") -}}
restartPolicy: Never
{{ include "jackdaw.podSpec" $root }}
containers:
  - name: jackdaw
    {{- include "jackdaw.container" $root | nindent 4 }}
    command: [sh, -euc]
    args:
      - |
        {{- /* Kubernetes expands $$ to $. */}}
        {{- .script | trim | replace "$$" "$$$$" | nindent 8 }}
    env:
      - { name: XDG_CONFIG_HOME, value: /etc }
      - { name: JACKDAW_PROFILE, value: cluster }
    resources:
      {{- ($root.Values.jobs | default dict).resources | default $resources | toYaml | nindent 6 }}
    volumeMounts:
      - { name: config, mountPath: /etc/jackdaw }
      - { name: logins, mountPath: /run/secrets/jackdaw/logins }
      - { name: tls, mountPath: /run/secrets/jackdaw/tls }
      {{- range $i, $user := .users }}
      - { name: user-{{ $i }}, mountPath: /run/secrets/jackdaw/users/{{ $i }} }
      {{- end }}
{{- /* Before an installation or an upgrade, these are the installed release's, or do not exist yet. */}}
volumes:
  - { name: config, configMap: { name: {{ include "jackdaw.fullname" $root | quote }}, optional: true } }
  - { name: logins, secret: { secretName: {{ include "jackdaw.authSecret" $root | quote }}, optional: true } }
  - { name: tls, secret: { secretName: {{ include "jackdaw.tlsSecret" $root | quote }}, optional: true } }
  {{- range $i, $user := .users }}
  - name: user-{{ $i }}
    secret: { secretName: {{ quote $user.passwordSecret.name }}, items: [{ key: {{ quote $user.passwordSecret.key }}, path: password }] }
  {{- end }}
{{- end -}}

{{/* A shell function that connects to the cluster. It falls back on the user broker, because admin's password may have changed. */}}
{{- define "jackdaw.connect" -}}
connect() {
  jackdaw cluster ping --timeout 10s > /dev/null && return
  [ -f /etc/jackdaw/broker.properties ] && jackdaw --profile broker cluster ping --timeout 10s > /dev/null || return 1
  export JACKDAW_PROFILE=broker
}
{{- end -}}

{{/* The arguments of `topic create` for an entry of `topics`, except the replication factor. */}}
{{- define "jackdaw.topicArguments" -}}
{{ include "jackdaw.shellQuote" .name }}
{{- with .partitions }} --partitions {{ int64 . }}{{ end }}
{{- range $key, $value := include "jackdaw.flatten" .config | fromJson }} --config {{ include "jackdaw.shellQuote" (printf "%s=%s" $key $value) }}{{ end }}
{{- end -}}

{{/*
Rejects an installation, upgrade or rollback before it changes anything. Unlike validate.yaml, this also runs under Argo CD and
before a rollback. It needs a running cluster only to remove brokers, so that an upgrade can repair a broken config.
*/}}
{{- define "jackdaw.check" -}}
{{- $name := include "jackdaw.fullname" . -}}
{{- $count := int .Values.replicaCount -}}
{{- $voters := int .Values.voters -}}
reject() {
  echo "Rejected, and nothing was changed: $*" >&2
  {{- if .isRollback }}
  echo 'Helm leaves a rejected rollback pending, which blocks upgrades. Clear it with:' \
    'kubectl delete secret -n {{ .Release.Namespace }} -l owner=helm,name={{ .Release.Name }},status=pending-rollback' >&2
  {{- end }}
  exit 1
}
{{ include "jackdaw.connect" . }}

version=$(jackdaw --version | cut -d' ' -f2)
{{- /* The chart relies on its release's defaults. An earlier broker would keep one copy of each new topic, for example. */}}
{{- $oldest := regexFind `^\d+\.\d+` .Chart.AppVersion }}
printf '%s\n' {{ $oldest }} "$version" | sort -VC ||
  reject "this chart needs Jackdaw {{ $oldest }} or later, but the image has $version. Set image.tag={{ .Chart.AppVersion }}."
if [ -n "${KUBERNETES_SERVICE_HOST:-}" ] && ! getent hosts kubernetes.default.svc.{{ .Values.clusterDomain }} > /dev/null; then
  reject "names in clusterDomain={{ .Values.clusterDomain }} do not resolve. This pod has: $(grep ^search /etc/resolv.conf)"
fi
{{- $truncated := include "jackdaw.truncatedName" . }}
{{- if and (ne $truncated $name) (not (include "jackdaw.canLookUp" .)) }}
if getent hosts {{ $truncated }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }} > /dev/null; then
  reject 'a cluster named {{ $truncated }} exists. Set fullnameOverride to that name to keep it, or to {{ $name }} for a new one.'
fi
{{- end }}

{{- if and (include "jackdaw.hasTls" .) (not .Values.tls.issuerRef) }}
for host in {{ include "jackdaw.host" . }} $(seq -f {{ $name }}-%g.{{ include "jackdaw.domain" . }} 0 {{ sub $count 1 }}); do
  [ ! -f /run/secrets/jackdaw/tls/tls.crt ] ||
    node -e 'process.exit(new crypto.X509Certificate(fs.readFileSync(0)).checkHost(process.argv[1]) ? 0 : 1)' "$host" < /run/secrets/jackdaw/tls/tls.crt ||
    reject "the certificate in the secret {{ include "jackdaw.tlsSecret" . }} is not valid for $host. docs/operate/kubernetes.md lists the names that it needs."
done
{{- end }}

{{- /* Configs that depend on the listeners, on files, on secrets or on the pod's identity can be checked only in a broker's pod. */}}
{{- $configs := list }}
{{- range $key, $value := include "jackdaw.flatten" .Values.config | fromJson }}
{{- if not (or (regexMatch "ssl|sasl|oidc|jaas|listener|security|quorum|roles|providers|password" $key) (regexMatch "^(jackdaw\\.(store\\.|backup\\.en|http\\.proxy)|rsm\\.)" $key) (regexMatch "^/|\\$\\{" $value)) }}
{{- $configs = append $configs (include "jackdaw.shellQuote" (printf "%s=%s" $key $value)) }}
{{- end }}
{{- end }}
{{- with $configs }}
env -i PATH="$PATH" jackdaw -q server check-config --data-dir /var/lib/jackdaw --set {{ join " --set " . }} ||
  reject 'config is invalid.'
{{- end }}

installed_replicas=0 installed_voters=0 installed_pods=pods-unknown installed_links='' installed_storage=''
installed_separate_nodes=false installed_restore_mode=false
[ ! -f /etc/jackdaw/installed.sh ] || . /etc/jackdaw/installed.sh
[ ! -f /etc/jackdaw/start.sh ] || [ "$installed_restore_mode" = {{ not (empty .Values.restoreMode) }} ] ||
  reject 'restoreMode can be set only by an installation, so uninstall the release to turn it on or off. See "Restore a backup" in docs/operate/kubernetes.md.'
{{- if .isRollback }}

storage={{ include "jackdaw.shellQuote" (include "jackdaw.storage" .) }}
[ "${installed_storage:-$storage}" = "$storage" ] ||
  reject "Kubernetes cannot change a StatefulSet's volumes from ($installed_storage) to ($storage). Use helm upgrade instead."
{{- with include "jackdaw.generatedPasswords" . | fromJson }}
logins=/run/secrets/jackdaw/logins
[ ! -f $logins/admin-password ] ||
  cat $logins/admin-password $logins/broker-password | sha256sum | grep -q {{ print (get . "admin-password") (get . "broker-password") | sha256sum }} ||
  reject 'this revision would put outdated passwords into the secret. Use helm upgrade instead.'
{{- end }}
{{- end }}

# During the rolling restart, old and new brokers must accept each other.
links={{ include "jackdaw.links" . }}
case ${installed_links:-$links}:$links in
  "$links:$links" | none:*-optional | *-optional:none | "${links%-optional}:$links") ;;
  "$links-optional:$links")
    for id in $(seq 0 $((installed_replicas - 1))); do
      timeout 10 bash -c ": < /dev/tcp/{{ $name }}-$id.{{ include "jackdaw.domain" . }}/9094" ||
        reject "{{ $name }}-$id does not have the extra listener yet. Wait until the previous upgrade has restarted all brokers."
    done
    ;;
  *)
    reject "authentication between brokers cannot change from $installed_links to $links in one step." \
      'See "Secure a running cluster" in docs/operate/kubernetes.md.'
    ;;
esac

# Command output is assigned to variables first, because the shell ignores errors inside a test or a list.
describe() {
  quorum=$(jackdaw quorum status -o kafka --timeout 10s) && brokers=$(jackdaw broker list -o name) &&
    states=$(jackdaw broker list) && topics=$(jackdaw topic list -o name)
}
{{- if and .Release.IsInstall (not .isRollback) }}
# DNS caches may still have the pods of a release that was just uninstalled.
if [ ! -f /etc/jackdaw/start.sh ]; then
  echo 'This is a new installation, so topics and restarts are not checked.'
  exit 0
fi
{{- end }}
# The other commands do not work below the minimum level, so this comes first.
check_level() {
  features=$(jackdaw -q cluster features -o json --timeout 10s) || return
  step=$(echo "$features" | node -p '
    const { level, maxSupported } = JSON.parse(fs.readFileSync(0)).find(({ name }) => name === "jackdaw.version") ?? {};
    level >= 7 ? "none" : maxSupported >= 7 ? "raise" : "stop"') || return
  [ "$step" != raise ] || reject 'the cluster is below jackdaw.version 7. Raise it, which needs no restart:' \
    'kubectl exec -n {{ .Release.Namespace }} {{ $name }}-0 -- jackdaw cluster features upgrade'
  [ "$step" != stop ] || reject 'a release before 0.8.0 cannot be upgraded one broker at a time. Stop all brokers first.' \
    'See "Upgrade from 0.7.0 or earlier" in docs/operate/kubernetes.md.'
}
if ! connect || ! check_level || ! describe; then
  if [ "$installed_replicas" -gt {{ $count }} ] || getent hosts {{ $name }}-{{ $count }}.{{ include "jackdaw.domain" . }} > /dev/null; then
    reject 'the cluster does not respond, so the brokers to be removed may have replicas. Repair it before you lower replicaCount.'
  fi
  {{- if and .Values.requireSeparateNodes (not .isRollback) }}
  [ "$installed_separate_nodes" = true ] ||
    reject 'the cluster does not respond, so brokers may share a node. Repair it before you set requireSeparateNodes.'
  {{- end }}
  echo 'The cluster is down, or does not accept the login, so its feature level, topics and restarts are not checked.'
  exit 0
fi
{{- $config := include "jackdaw.flatten" .Values.config | fromJson }}
{{- $properties := include "jackdaw.properties" . }}
{{- $dropsLogins := not (or (include "jackdaw.requiresLogin" .) (regexMatch `(?mi)^jackdaw\.anonymous\.clients\.allowed=true$` $properties)) }}
{{- $mayDropAcls := not (or (hasKey $config "authorizer.class.name") (hasPrefix "SASL_" (include "jackdaw.clientProtocol" .))) }}
{{- if or $dropsLogins $mayDropAcls }}

# The cluster would refuse the first restarted broker if its config were silent about these.
required=$(jackdaw -q cluster health -o json | node -p 'JSON.parse(fs.readFileSync(0)).requiredSettings.join("\n")') || {
  required=''
  echo 'The cluster did not say whether it requires logins or ACLs, so that is not checked.'
}
{{- if $dropsLogins }}
! echo "$required" | grep -qx logins || reject 'this cluster requires logins, but these values do not. Keep its protocol and ssl.client.auth.' \
  'To give up logins on purpose, set listeners.client.protocol=PLAINTEXT, or jackdaw.anonymous.clients.allowed: true in config.'
{{- end }}
{{- if $mayDropAcls }}
{{- if contains "\nauthorizer.class.name=" $properties }}
# PLAINTEXT turns off the authorizer that came with SASL. It must not turn off one whose line has been lost from config.
grep -q 'CLIENT:SASL_' /etc/jackdaw/server.properties || ! grep -q '^authorizer.class.name=.' /etc/jackdaw/server.properties ||
{{- end }}
! echo "$required" | grep -qx authorizer.class.name || reject 'this cluster enforces ACLs, but these values do not.' \
  'Set authorizer.class.name in config: to StandardAuthorizer, with super.users, or to "" to give up ACLs on purpose.'
{{- end }}
{{- end }}

leaving='' last=0
for id in $brokers; do
  if [ "$id" -ge {{ $count }} ]; then leaving="$leaving $id"; elif [ "$id" -gt "$last" ]; then last=$id; fi
done

for id in $(echo "$quorum" | grep ^CurrentVoters | grep -o '"id": [0-9]*' | cut -d' ' -f2 | sort -rn); do
  [ "$id" -lt {{ $count }} ] || reject "broker $id is a voter, so replicaCount must be at least $((id + 1))."
  [ "$id" -lt {{ $voters }} ] || [ "$installed_voters" -le {{ $voters }} ] ||
    reject "voters cannot be lowered from $installed_voters to {{ $voters }}."
done
{{- if .Values.requireSeparateNodes }}

# A pod whose volume is bound to another broker's node could never be scheduled again.
if [ "$installed_separate_nodes" != true ]; then
  placed=$(jackdaw broker list -o json)
  shared=$(echo "$placed" | node -p '
    const nodes = JSON.parse(fs.readFileSync(0)).filter(({ id }) => id < {{ $count }}).map(({ machine }) => machine);
    [...new Set(nodes.filter((node, i) => node === null || nodes.indexOf(node) < i))].map(String).join(", ")')
  [ "$shared" != null ] || reject "the nodes of some brokers are unknown. Start those brokers before you set requireSeparateNodes."
  [ -z "$shared" ] || reject "requireSeparateNodes could leave a pod without a node, because several brokers run on $shared." \
    'Move them first. See "Spread the brokers" in docs/operate/kubernetes.md.'
fi
{{- end }}
{{- with .Values.topics }}

# The replication factor is 1 here, because this upgrade may add the brokers that a topic needs.
check_topic() {
  echo "$topics" | grep -qxF -- "$1" || jackdaw topic create "$@" --replication-factor 1 --if-not-exists --validate-only ||
    reject "the running brokers do not accept the topic $1. Correct it, or add it after this upgrade if it needs the new brokers."
}
{{- range . }}
check_topic {{ include "jackdaw.topicArguments" . }}
{{- end }}
{{- end }}

reject_restart() {
  reject "this change restarts the brokers, $*" \
    {{- if .isRollback }}
    'To accept the interruption, add --no-hooks, which skips all checks.'
    {{- else }}
    "To accept the interruption, add --set allowUnsafeRestart=$installed_pods"
    {{- end }}
}
unready_brokers() {
  node --input-type=module - "$@" <<'PROGRAM'
{{ .Files.Get "files/unready-brokers.mjs" | trim }}
PROGRAM
}
# Up to 1.36, Kubernetes replaces the last pod first, even while others are down. From 1.37, it begins with all unready pods at
# once. A feature gate selects either on both, so the restart must be safe in both ways. The last broker may always be down,
# which lets an upgrade repair a stuck restart.
if [ "$installed_pods" != {{ include "jackdaw.podChecksum" . }} ]
{{- if and .Values.allowUnsafeRestart (not .isRollback) }} && [ "$installed_pods" != {{ include "jackdaw.shellQuote" .Values.allowUnsafeRestart }} ]{{ end }}; then
  fenced=$(echo "$states" | sed -n 's/^ *\([0-9]*\) .* fenced .*/\1/p')
  down='' running=''
  for id in $brokers; do
    [ "$id" -lt {{ $count }} ] || continue
    if echo "$fenced" | grep -qx "$id"; then down="$down $id"
    else running="$running $id={{ $name }}-$id.{{ include "jackdaw.domain" . }}:9644"; fi
  done
  unready=$(unready_brokers $running)
  set -- $(printf '%s\n' $down $unready | sort -n)
  [ -z "$unready" ] || [ $# -lt 2 ] ||
    reject_restart "and Kubernetes may stop all unready ones at once: $*. Wait until at most one pod is unready."
  stopping=$last
  [ $# = 0 ] || [ "$*" = "$last" ] || stopping=''
  # A last broker that rejects logins makes the command fail without a verdict, which must not block its repair.
  verdict=$(jackdaw cluster restart-safe $stopping --wait 5s) || { [ -z "$verdict" ] && [ -n "$stopping" ]; } ||
    reject_restart "which would interrupt clients now. $verdict." 'Wait until `jackdaw cluster health` passes.'
fi

[ -n "$leaving" ] || exit 0
{{- if .Values.scaleDown.drain }}
jackdaw broker drain $leaving --watch
{{- end }}
moves=$(jackdaw -q broker drain $leaving --dry-run -o name) || reject "these brokers cannot be drained:$leaving."
[ -z "$moves" ] || reject "these brokers still have replicas:$leaving. Set scaleDown.drain=true, or run:" \
  "kubectl exec -n {{ .Release.Namespace }} {{ $name }}-0 -- jackdaw broker drain$leaving --watch"
{{- end -}}

{{/* Unregisters removed brokers, and creates topics and users. Brokers may be restarting, so every command is retried. */}}
{{- define "jackdaw.setup" -}}
{{- $count := int .Values.replicaCount -}}
{{ include "jackdaw.connect" . }}
retry() {
  for attempt in $(seq 60); do
    "$@" && return
    sleep 2
    connect || true
  done
  return 1
}
# Topics that are created before all brokers have registered would use only some of them.
has_all_brokers() {
  brokers=$(jackdaw broker list -o name) || return
  for id in $(seq 0 {{ sub $count 1 }}); do
    echo "$brokers" | grep -qx "$id" || { echo "waiting for broker $id" && return 1; }
  done
}
create_user() {
  users=$(jackdaw user list -o name) || return
  echo "$users" | grep -qxF -- "$1" || jackdaw user create "$1" --password-file "$2"
}

until connect && has_all_brokers; do sleep 2; done
for id in $brokers; do
  [ "$id" -lt {{ $count }} ] || retry jackdaw broker remove "$id" --yes
done
{{- if and (hasPrefix "SASL_" (include "jackdaw.extraProtocol" .)) (not (hasPrefix "SASL_" (include "jackdaw.clientProtocol" .))) }}
# Brokers do not import these users into a cluster from which a user has been deleted.
retry create_user admin /run/secrets/jackdaw/logins/admin-password
retry create_user broker /run/secrets/jackdaw/logins/broker-password
{{- end }}
{{- range .Values.topics }}
retry jackdaw topic create {{ include "jackdaw.topicArguments" . }} --if-not-exists
  {{- with .replicationFactor }} --replication-factor {{ int64 . }}{{ end }}
{{- end }}
{{- range $i, $user := .Values.users }}
{{- $name := include "jackdaw.shellQuote" $user.name }}
retry create_user {{ $name }} /run/secrets/jackdaw/users/{{ $i }}/password
{{- range $user.produce }}
retry jackdaw acl allow {{ $name }} produce --topic {{ include "jackdaw.shellQuote" . }}
{{- end }}
{{- range $user.consume }}
retry jackdaw acl allow {{ $name }} consume --topic {{ include "jackdaw.shellQuote" .topic }} --group {{ include "jackdaw.shellQuote" .group }}
{{- end }}
{{- end }}
{{- end -}}

{{/* `helm test`: checks the cluster's health, and writes and reads a record in a temporary topic. */}}
{{- define "jackdaw.test" -}}
{{ include "jackdaw.connect" . }}
connect
jackdaw cluster health --exit-code
topic=helm-test-$(date +%s)
jackdaw topic create "$topic" --partitions 1
trap 'jackdaw topic delete "$topic" --yes' EXIT
jackdaw produce "$topic" --value "$topic"
value=$(jackdaw consume "$topic" --from-beginning -n 1)
[ "$value" = "$topic" ] || { echo "wrote $topic, but read $value" >&2 && exit 1; }
{{- end -}}
