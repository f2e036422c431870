{{/* The brokers' configuration, and what follows from the listeners' protocols. */}}

{{/* The protocol of the second client listener, if there is one. */}}
{{- define "jackdaw.extraProtocol" -}}
{{ dig "extra" "protocol" "" .Values.listeners }}
{{- end -}}

{{- define "jackdaw.interBrokerProtocol" -}}
{{- $client := include "jackdaw.clientProtocol" . -}}
{{- $default := ternary (include "jackdaw.extraProtocol" . | default $client) $client (eq $client "PLAINTEXT") -}}
{{ dig "interBroker" "protocol" "" .Values.listeners | default $default }}
{{- end -}}

{{/*
How brokers authenticate each other: none, password or certificates. With the suffix -optional, they also accept brokers that
do not authenticate.
*/}}
{{- define "jackdaw.links" -}}
{{- get (dict "PLAINTEXT" "none" "SASL_PLAINTEXT" "password") (include "jackdaw.interBrokerProtocol" .) | default "certificates" -}}
{{- if and (eq (include "jackdaw.clientProtocol" .) "PLAINTEXT") (include "jackdaw.extraProtocol" .) }}-optional{{ end -}}
{{- end -}}

{{- define "jackdaw.protocols" -}}
{{ include "jackdaw.clientProtocol" . }} {{ include "jackdaw.extraProtocol" . }} {{ include "jackdaw.interBrokerProtocol" . }}
{{- end -}}

{{- define "jackdaw.hasLogins" -}}
{{- if contains "SASL_" (include "jackdaw.protocols" .) }}yes{{ end -}}
{{- end -}}

{{- define "jackdaw.hasTls" -}}
{{- if contains "SSL" (include "jackdaw.protocols" .) }}yes{{ end -}}
{{- end -}}

{{/* The URL scheme of the admin port, for probes and Prometheus. */}}
{{- define "jackdaw.scheme" -}}
{{- if include "jackdaw.hasTls" . }}HTTPS{{ else }}HTTP{{ end -}}
{{- end -}}

{{/* Converts configs to a JSON map of strings. `--set config.a.b=1` produces nested maps, whose keys are joined with dots. */}}
{{- define "jackdaw.flatten" -}}
{{- $flat := dict -}}
{{- range $key, $value := . }}
{{- if kindIs "map" $value }}
{{- range $rest, $text := include "jackdaw.flatten" $value | fromJson }}{{ $_ := set $flat (printf "%s.%s" $key $rest) $text }}{{ end }}
{{- else if not (kindIs "invalid" $value) }}
{{- $text := include "jackdaw.text" $value }}
{{- if ne (get $flat $key | default $text) $text }}
{{- fail (printf "the config %s is set both with dots and as nested keys: use --set 'config.%s=VALUE'" $key (replace "." "\\." $key)) }}
{{- end }}
{{- $_ := set $flat $key $text }}
{{- end }}
{{- end }}
{{- toJson $flat -}}
{{- end -}}

{{- define "jackdaw.registryPort" -}}
{{- $port := get (include "jackdaw.flatten" .Values.config | fromJson) "schema.registry.port" | int -}}
{{- if gt $port 0 }}{{ $port }}{{ end -}}
{{- end -}}

{{/* The configs of the object store, as a JSON map. */}}
{{- define "jackdaw.storeConfig" -}}
{{- $store := .Values.store | default dict -}}
{{- $scheme := $store.url | default "" | trunc 2 -}}
{{- $credentials := $store.credentials | default "" -}}
{{- $all := dict "url" $store.url "endpoint" $store.endpoint "region" $store.region "azure.account.name" $store.azureAccount "azure.client.id" $store.azureClientId -}}
{{- /* GKE provides a pod's identity through the metadata service. EKS and AKS add environment variables instead. */}}
{{- if or (eq $credentials "node") (and (eq $credentials "workload") (eq $scheme "gs")) -}}
{{- $_ := set $all "instance.metadata.url" "http://169.254.169.254" -}}
{{- end -}}
{{- $reference := "${directory:/run/secrets/jackdaw/own:%s}" -}}
{{- with $store.accessKeyIdKey }}{{ $_ := set $all "access.key.id" (printf $reference .) }}{{ end -}}
{{- with $store.secretKey -}}
{{- if eq $scheme "gs" }}{{ $_ := set $all "gcs.credentials.path" (print "/run/secrets/jackdaw/own/" .) -}}
{{- else }}{{ $_ := set $all (ternary "azure.account.key" "secret.access.key" (eq $scheme "az")) (printf $reference .) }}{{ end -}}
{{- end -}}
{{- $configs := dict -}}
{{- range $key, $value := $all }}{{ with $value }}{{ $_ := set $configs (print "jackdaw.store." $key) . }}{{ end }}{{ end -}}
{{- toJson $configs -}}
{{- end -}}

{{/* AKS injects a workload identity only into pods that have this label. */}}
{{- define "jackdaw.storeLabels" -}}
{{- $store := .Values.store | default dict -}}
{{- if and (hasPrefix "az://" ($store.url | default "")) (eq ($store.credentials | default "") "workload") -}}
azure.workload.identity/use: "true"
{{- end -}}
{{- end -}}

{{/* The proxy's URL, if it has a login. It is then kept in a secret. */}}
{{- define "jackdaw.secretProxy" -}}
{{- if regexMatch "^https?://.*@" (.Values.httpProxy | default "") }}{{ if not (contains "${" .Values.httpProxy) }}{{ .Values.httpProxy }}{{ end }}{{ end -}}
{{- end -}}

{{/* The configs that the chart sets, as a JSON map. They do not depend on replicaCount. */}}
{{- define "jackdaw.chartConfig" -}}
{{- $client := include "jackdaw.clientProtocol" . -}}
{{- $interBroker := include "jackdaw.interBrokerProtocol" . -}}
{{- $protocols := dict "CLIENT" $client "CONTROLLER" $interBroker -}}
{{- $listeners := list "CLIENT://:9092" "CONTROLLER://:9093" -}}
{{- with include "jackdaw.extraProtocol" . -}}
{{- $_ := set $protocols "EXTRA" . -}}
{{- $listeners = append $listeners "EXTRA://:9094" -}}
{{- end -}}
{{- if .Values.external.enabled -}}
{{- $_ := set $protocols "EXTERNAL" $client -}}
{{- $listeners = append $listeners (printf "EXTERNAL://:%d" (int64 .Values.external.port)) -}}
{{- end -}}
{{- $map := list -}}
{{- range $name, $protocol := $protocols }}{{ $map = append $map (printf "%s:%s" $name $protocol) }}{{ end -}}
{{- $all := dict
  "process.roles" "broker,controller"
  "listeners" $listeners
  "controller.listener.names" "CONTROLLER"
  "listener.security.protocol.map" $map
  "log.dirs" "/var/lib/jackdaw"
  "admin.host" "0.0.0.0"
  "jackdaw.ready.settled.timeout.ms" 300000
  "jackdaw.console.command" (printf "kubectl exec -n %s %s-0 -- jackdaw" .Release.Namespace (include "jackdaw.fullname" .))
-}}
{{- /* Naming a listener with another protocol would override the controller listener's. */}}
{{- if eq $interBroker $client }}{{ $_ := set $all "inter.broker.listener.name" "CLIENT" }}{{ end -}}
{{- if hasSuffix "-optional" (include "jackdaw.links" .) }}{{ $_ := set $all "jackdaw.plaintext.brokers.allowed" true }}{{ end -}}
{{- /* YAML reads an unquoted on or off as a boolean. */}}
{{- $mode := .Values.console.mode -}}
{{- if kindIs "bool" $mode }}{{ $mode = ternary "on" "off" $mode }}{{ end -}}
{{- with $mode }}{{ $_ := set $all "jackdaw.console" . }}{{ end -}}
{{- if include "jackdaw.hasLogins" . -}}
{{- $secret := "/run/secrets/jackdaw/logins" -}}
{{- $login := printf "username=\"broker\" password=\"${jaas:%s:broker-password}\" user_admin=\"${jaas:%s:admin-password}\"" $secret $secret -}}
{{- $jaas := printf "org.apache.kafka.common.security.scram.ScramLoginModule required %s;" $login -}}
{{- $_ := set $all "sasl.enabled.mechanisms" "SCRAM-SHA-512" -}}
{{- $_ := set $all "sasl.mechanism.inter.broker.protocol" "SCRAM-SHA-512" -}}
{{- range $name, $protocol := $protocols -}}
{{- if hasPrefix "SASL_" $protocol }}{{ $_ := set $all (printf "listener.name.%s.scram-sha-512.sasl.jaas.config" (lower $name)) $jaas }}{{ end -}}
{{- end -}}
{{- end -}}
{{- with .Values.console.url }}{{ $_ := set $all "jackdaw.console.url" . }}{{ end -}}
{{- with include "jackdaw.consolePort" . }}{{ $_ := set $all "jackdaw.console.port" . }}{{ end -}}
{{- $sso := .Values.sso | default dict -}}
{{- if $sso.issuer -}}
{{- $_ := set $all "sasl.enabled.mechanisms" "SCRAM-SHA-512,OAUTHBEARER" -}}
{{- range $key, $value := dict
  "sasl.oauthbearer.expected.issuer" $sso.issuer
  "sasl.oauthbearer.jwks.endpoint.url" $sso.jwksUrl
  "sasl.oauthbearer.expected.audience" $sso.audience
  "sasl.oauthbearer.sub.claim.name" $sso.userClaim
  "jackdaw.sasl.oauthbearer.principal.prefix" $sso.userPrefix
  "jackdaw.sasl.oauthbearer.groups.claim.name" $sso.groupsClaim
  "jackdaw.sasl.oauthbearer.groups.claim.required" $sso.requireGroups
  "jackdaw.sasl.oauthbearer.audience.claim.name" $sso.audienceClaim
  "jackdaw.console.oidc.client.id" $sso.clientId
  "jackdaw.console.oidc.parameters" $sso.parameters
  "jackdaw.console.oidc.scope" $sso.scope
-}}
{{- with $value }}{{ $_ := set $all $key . }}{{ end -}}
{{- end -}}
{{- with $sso.clientSecretKey }}{{ $_ := set $all "jackdaw.console.oidc.client.secret" (printf "${directory:/run/secrets/jackdaw/own:%s}" .) }}{{ end -}}
{{- with $sso.caKey -}}
{{- $jaas := printf "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ssl.truststore.location=\"/run/secrets/jackdaw/own/%s\";" . -}}
{{- range $name, $protocol := omit $protocols "CONTROLLER" -}}
{{- if hasPrefix "SASL_" $protocol }}{{ $_ := set $all (printf "listener.name.%s.oauthbearer.sasl.jaas.config" (lower $name)) $jaas }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if hasPrefix "SASL_" $client -}}
{{- $_ := set $all "authorizer.class.name" "StandardAuthorizer" -}}
{{- /* The chart's jobs authenticate as one of these users. */}}
{{- $_ := set $all "super.users" "User:admin;User:broker" -}}
{{- end -}}
{{- /* A cluster gives up logins and ACLs only if the config says so. An omitted value, or SSL, is no such decision. */}}
{{- if eq (.Values.listeners.client.protocol | default "") "PLAINTEXT" -}}
{{- $_ := set $all "jackdaw.anonymous.clients.allowed" true -}}
{{- $_ := set $all "authorizer.class.name" "" -}}
{{- end -}}
{{- range $key, $value := include "jackdaw.storeConfig" . | fromJson }}{{ $_ := set $all $key $value }}{{ end -}}
{{- with .Values.httpProxy }}{{ $_ := set $all "jackdaw.http.proxy" . }}{{ end -}}
{{- if include "jackdaw.secretProxy" . }}{{ $_ := set $all "jackdaw.http.proxy" "${directory:/run/secrets/jackdaw/http-proxy:url}" }}{{ end -}}
{{- if (.Values.audit).topic }}{{ $_ := set $all "jackdaw.audit.topic.enable" "true" }}{{ end -}}
{{- if include "jackdaw.hasTls" . -}}
{{- $_ := set $all "ssl.keystore.location" "/run/secrets/jackdaw/tls" -}}
{{- $_ := set $all "ssl.truststore.location" "/run/secrets/jackdaw/tls/ca.crt" -}}
{{- /* The HTTP ports receive passwords, so they need TLS. Probes have no client certificate, so none is required. */}}
{{- $_ := set $all "admin.security.protocol" "SSL" -}}
{{- $_ := set $all "listener.name.admin.ssl.client.auth" "none" -}}
{{- if include "jackdaw.registryPort" . }}{{ $_ := set $all "schema.registry.security.protocol" "SSL" }}{{ end -}}
{{- end -}}
{{- include "jackdaw.flatten" $all -}}
{{- end -}}

{{/* server.properties. `config` adds to the chart's super users and SASL mechanisms, and overrides its other configs. */}}
{{- define "jackdaw.properties" -}}
{{- $all := include "jackdaw.chartConfig" . | fromJson -}}
{{- $mechanisms := get $all "sasl.enabled.mechanisms" -}}
{{- range $key, $value := include "jackdaw.flatten" .Values.config | fromJson -}}
{{- if eq $key "super.users" -}}
{{- $value = printf "%s;%s" (get $all $key) $value | splitList ";" | compact | uniq | join ";" -}}
{{- else if and (include "jackdaw.hasLogins" $) (regexMatch `^(listener\.name\.(client|controller|extra)\.)?sasl\.enabled\.mechanisms$` (lower $key)) -}}
{{- $value = printf "%s,%s" $mechanisms $value | nospace | splitList "," | compact | uniq | join "," -}}
{{- end -}}
{{- $_ := set $all $key $value -}}
{{- end -}}
{{- range $key, $value := $all }}
{{ $key }}={{ include "jackdaw.text" $value | replace "\\" "\\\\" | replace "\r" "\\r" | replace "\n" "\\n" }}
{{- end -}}
{{- end -}}

{{/*
A client config for the CLI in the pods. Takes `root` and `user`. It also names the first pods, because the service may lead only to a
dead node, or have no ready pod.
*/}}
{{- define "jackdaw.profile" -}}
{{- $protocol := include "jackdaw.clientProtocol" .root -}}
{{- $root := .root -}}
bootstrap.servers={{ include "jackdaw.host" $root }}:9092
{{- range until (min 3 (int $root.Values.voters) | int) }},{{ include "jackdaw.fullname" $root }}-{{ . }}.{{ include "jackdaw.domain" $root }}:9092{{ end }}
security.protocol={{ $protocol }}
{{- if hasPrefix "SASL_" $protocol }}
sasl.mechanism=SCRAM-SHA-512
sasl.username={{ .user }}
sasl.password=${directory:/run/secrets/jackdaw/logins:{{ .user }}-password}
{{- end }}
{{- if hasSuffix "SSL" $protocol }}
ssl.truststore.type=PEM
ssl.truststore.location=/run/secrets/jackdaw/tls/ca.crt
{{- if contains "ssl.client.auth=required" (include "jackdaw.properties" .root | lower) }}
ssl.certificate.location=/run/secrets/jackdaw/tls/tls.crt
ssl.key.location=/run/secrets/jackdaw/tls/tls.key
{{- end }}
{{- end }}
{{- end -}}

{{/* Describes a volume claim template in one line, so that two can be compared. Takes `spec` and `metadata`. */}}
{{- define "jackdaw.describeClaim" -}}
size={{ include "jackdaw.bytes" .spec.resources.requests.storage }} storageClass={{ .spec.storageClassName | default "" }} accessModes={{ join "," .spec.accessModes }}
{{- range $key, $value := .metadata.annotations }} {{ $key }}={{ $value }}{{ end }}
{{- end -}}

{{- define "jackdaw.claim" -}}
metadata:
  name: data
  {{- with include "jackdaw.strings" (list .Values.persistence.annotations) }}
  annotations:
    {{- . | nindent 4 }}
  {{- end }}
spec:
  accessModes:
    {{- toYaml .Values.persistence.accessModes | nindent 4 }}
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ quote .Values.persistence.size }}
{{- end -}}

{{- define "jackdaw.storage" -}}
{{- if .Values.persistence.enabled }}{{ include "jackdaw.describeClaim" (include "jackdaw.claim" . | fromYaml) }}{{ else }}disabled{{ end -}}
{{- end -}}
