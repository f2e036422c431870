{{- /* Rejects configs, variables and volumes that would break or bypass what the chart sets up. */ -}}
{{- $config := include "jackdaw.flatten" .Values.config | fromJson }}
{{- $chartConfig := include "jackdaw.chartConfig" . | fromJson }}
{{- $client := include "jackdaw.clientProtocol" . }}

{{- /* Maps a pattern of reserved keys to the reason and the alternative. */}}
{{- $reserved := dict
  `node\.id|broker\.id|jackdaw\.instance` "a broker's id is its pod's ordinal"
  `process\.roles|controller\.quorum\.(bootstrap\.servers|auto\.join\.enable)` "the value voters defines the quorum"
  `controller\.quorum\.voters` "new pods could form a second cluster, and the value voters defines the quorum"
  `(advertised\.)?listeners|listener\.security\.protocol\.map|controller\.listener\.names` "the values listeners and external define the listeners"
  `inter\.broker\.listener\.name|security\.inter\.broker\.protocol|jackdaw\.plaintext\.brokers\.allowed` "the value listeners defines how brokers connect to each other"
  `log\.dirs?|data\.dir` "the data is on the volume that the value persistence defines"
  `cordoned\.log\.dirs` "it would apply to all brokers, unlike `jackdaw broker config set ID`"
  `admin\.(host|port|security\.protocol)|listener\.name\.admin\.ssl\.client\.auth` "the probes depend on the admin port"
  `jackdaw\.metrics\.password` "the chart generates it, or takes it from metrics.existingSecret"
  `jackdaw\.machine` "a broker's machine is its Kubernetes node"
}}
{{- if ne (get $config "schema.registry.host") "0.0.0.0" }}
{{- $_ := set $reserved `schema\.registry\.host` "the service must reach the registry at each pod's address" }}
{{- end }}
{{- if .Values.rack.enabled }}{{ $_ := set $reserved `broker\.rack` "rack.enabled sets it" }}{{ end }}
{{- if hasKey $chartConfig "jackdaw.console" }}{{ $_ := set $reserved `jackdaw\.console` "console.mode sets it" }}{{ end }}
{{- if include "jackdaw.hasLogins" . }}
{{- $_ := set $reserved `(listener\.name\.\w+\.)?sasl\.mechanism\.inter\.broker\.protocol|listener\.name\.(client|controller|extra)\.scram-sha-512\.sasl\.jaas\.config|config\.providers\.jaas\..*`
  "brokers and jobs log in with SCRAM-SHA-512 and the chart's secret, and the value users adds other logins" }}
{{- $_ := set $reserved `jackdaw\.inter\.broker\.previous\.password` "the key previous-broker-password of the chart's secret sets it" }}
{{- end }}
{{- if include "jackdaw.hasTls" . }}
{{- $_ := set $reserved `(listener\.name\.(client|controller)\.)?ssl\.keystore\.(location|key|certificate\.chain)`
  "brokers and jobs rely on the certificate in tls.secretName, although listener.name.external.ssl.* may have another" }}
{{- $_ := set $reserved `(listener\.name\.controller\.)?ssl\.truststore\.(location|certificates)`
  "brokers rely on ca.crt in tls.secretName, which may have several CAs" }}
{{- end }}

{{- range $key, $value := $config }}
{{- if not (regexMatch `^[\w.-]+$` $key) }}
{{- fail (printf "config has the key %q: a key has only letters, digits, dots, hyphens and underscores" $key) }}
{{- end }}
{{- range $pattern, $reason := $reserved }}
{{- if and (regexMatch (printf "^(%s)$" $pattern) (lower $key)) (not (and (hasKey $chartConfig $key) (eq $value (get $chartConfig $key)))) }}
{{- fail (printf "config cannot set %s, because %s: remove it" $key $reason) }}
{{- end }}
{{- end }}
{{- end }}

{{- if gt (get $config "default.replication.factor" | int) (int .Values.replicaCount) }}
{{- fail (printf "config has default.replication.factor=%s, but replicaCount is %d: lower it" (get $config "default.replication.factor") (int .Values.replicaCount)) }}
{{- end }}

{{- /* Without SASL, the jobs are anonymous, or have the principal of the brokers' certificate. */}}
{{- if and (get $config "authorizer.class.name") (not (hasPrefix "SASL_" $client)) (ne (get $config "allow.everyone.if.no.acl.found" | lower) "true") }}
{{- $superUsers := get $config "super.users" }}
{{- if include "jackdaw.requiresLogin" . }}
{{- if not $superUsers }}
{{- fail "authorizer.class.name would lock out the chart's jobs: add the principal of the brokers' certificate to super.users" }}
{{- end }}
{{- else if not (contains "User:ANONYMOUS" $superUsers) }}
{{- fail (printf "authorizer.class.name would lock out the chart's jobs, which are anonymous under %s: remove it, and use SASL_SSL or SASL_PLAINTEXT, which enforce ACLs" $client) }}
{{- end }}
{{- end }}

{{- /* The brokers would not start with this config. A single broker does, and admits no other node. */}}
{{- $isTrusted := eq (get $config "jackdaw.inter.broker.network.trusted" | lower) "true" }}
{{- if and (include "jackdaw.isSecured" .) (eq (include "jackdaw.links" .) "none") (gt (int .Values.replicaCount) 1) (not $isTrusted) }}
{{- fail "with authorizer.class.name, brokers must authenticate to each other, or any pod could join as a broker and bypass the ACLs: use SASL_SSL or SASL_PLAINTEXT, as in \"Secure a running cluster\" in docs/operate/kubernetes.md. If a network policy admits only brokers to port 9093, as networkPolicy.enabled=true does, you can set jackdaw.inter.broker.network.trusted: true in config instead" }}
{{- end }}

{{- $heartbeatMs := get $config "broker.heartbeat.interval.ms" | default "2000" | atoi }}
{{- $sessionMs := get $config "broker.session.timeout.ms" | default "9000" | atoi }}
{{- if and (gt $sessionMs 0) (ge $heartbeatMs $sessionMs) }}
{{- fail (printf "broker.heartbeat.interval.ms=%d is not below broker.session.timeout.ms=%d, so brokers would be fenced repeatedly: use at most half of it" $heartbeatMs $sessionMs) }}
{{- end }}

{{- /* Variables override server.properties. This follows the broker's rule for their names. */}}
{{- range .Values.extraEnv }}
{{- $variable := .name | default "" }}
{{- if has $variable (list "POD_NAME" "XDG_CONFIG_HOME" "JACKDAW_PROFILE") }}
{{- fail (printf "extraEnv cannot set %s, because the chart sets it: remove it" $variable) }}
{{- end }}
{{- if and (regexMatch "^(JACKDAW|KAFKA)_" $variable) (ne $variable "JACKDAW_LOG_DIRS") }}
{{- $stem := regexReplaceAll "^(JACKDAW|KAFKA_CFG|KAFKA)_|_FILE$" $variable "" | lower | replace "___" "-" | replace "_" "." | replace ".." "_" }}
{{- range $key := ternary (list $stem (print "jackdaw." $stem)) (list $stem) (hasPrefix "JACKDAW_" $variable) }}
{{- range $pattern, $reason := $reserved }}
{{- if regexMatch (printf "^(%s)$" $pattern) $key }}{{ fail (printf "extraEnv cannot set %s, because %s: remove it" $variable $reason) }}{{ end }}
{{- end }}
{{- if regexMatch `(^|\.)(sasl\.enabled\.mechanisms|ssl\.client\.auth|super\.users|authorizer\.class\.name|allow\.everyone\.if\.no\.acl\.found|inter\.broker\.network\.trusted|schema\.registry\.port|metadata\.log\.dir)$` $key }}
{{- fail (printf "extraEnv cannot set %s, because the chart must know its value: set %s in config" $variable $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- range .Values.extraVolumes }}
{{- if has .name (list "data" "config" "logins" "tls" "external" "own") }}
{{- fail (printf "extraVolumes cannot have a volume named %s, because the chart uses that name: rename it" .name) }}
{{- end }}
{{- end }}
{{- range .Values.extraVolumeMounts }}
{{- if regexMatch `^(/var/lib/jackdaw|/etc/jackdaw(-external)?|/run/secrets/jackdaw/(logins|tls|own))/?$` (.mountPath | default "") }}
{{- fail (printf "extraVolumeMounts cannot use %s, because the chart mounts a volume there: choose another path" .mountPath) }}
{{- end }}
{{- end }}

{{- /* A broker that no longer finds its data would start with an empty directory. */}}
{{- $name := include "jackdaw.fullname" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $directories := list }}
{{- range $env := list (first .spec.template.spec.containers).env $.Values.extraEnv }}
{{- $directory := "/var/lib/jackdaw" }}
{{- range $env }}{{ if eq .name "JACKDAW_LOG_DIRS" }}{{ $directory = .value | default "" | splitList "," | first }}{{ end }}{{ end }}
{{- $directories = append $directories $directory }}
{{- end }}
{{- if ne (first $directories) (last $directories) }}
{{- fail (printf "the brokers' data is in %s: JACKDAW_LOG_DIRS in extraEnv must begin with that directory" (first $directories)) }}
{{- end }}
{{- with lookup "v1" "ConfigMap" $.Release.Namespace $name | dig "data" "server.properties" "" }}
{{- $properties := . }}
{{- range $key := list "cluster.id" "metadata.log.dir" }}
{{- $installed := regexFind (printf "(?m)^%s=.*$" $key) $properties | trimPrefix (print $key "=") }}
{{- if ne $installed (get $config $key) }}
{{- fail (printf "%s cannot change from %q to %q after the installation: restore it in config" $key $installed (get $config $key)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
