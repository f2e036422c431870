{{- /* Rejects values that conflict with each other, or with the installed release. Each message says what to change. */ -}}
{{- $name := include "jackdaw.fullname" . }}
{{- $count := int .Values.replicaCount }}

{{- if lt $count (int .Values.voters) }}
{{- fail (printf "replicaCount is %d, and the cluster has %d voters, which must all run: set voters as well when you install" $count (int .Values.voters)) }}
{{- end }}

{{- if and (not .Values.persistence.enabled) (eq (int .Values.voters) 1) (gt $count 1) }}
{{- fail (printf "without persistence, the only voter loses the metadata of all %d brokers when it restarts: set voters=3, or enable persistence" $count) }}
{{- end }}

{{- if and .Values.restoreMode (not .Values.persistence.enabled) }}
{{- fail "restoreMode fills the brokers' volumes, but persistence is disabled: enable it" }}
{{- end }}

{{- /* YAML reads 1.10 as 1.1, and 1.0 as 1. A large whole number is a date or a build number. */}}
{{- $tag := .Values.image.tag }}
{{- if and (kindIs "float64" $tag) (or (lt $tag 100.0) (ne (floor $tag) $tag)) }}
{{- fail (printf "image.tag was read as the number %v, which may have lost zeros: put it in quotes" $tag) }}
{{- end }}

{{- with dig "limits" "memory" "" (.Values.resources | default dict) }}
{{- $limit := include "jackdaw.text" . }}
{{- $request := dig "requests" "memory" 0 $.Values.resources | default 0 | include "jackdaw.text" }}
{{- if lt (include "jackdaw.bytes" $limit | int64) 134217728 }}
{{- fail (printf "resources.limits.memory is %s, and a broker cannot run with less than 128Mi: give it 256Mi or more" $limit) }}
{{- else if lt (include "jackdaw.bytes" $limit | int64) (include "jackdaw.bytes" $request | int64) }}
{{- fail (printf "resources.limits.memory is %s, which is less than the request of %s: lower resources.requests.memory too" $limit $request) }}
{{- end }}
{{- end }}

{{- if and (include "jackdaw.hasTls" .) (not .Values.tls.secretName) (not .Values.tls.issuerRef) }}
{{- fail "SSL and SASL_SSL need a certificate: set tls.secretName or tls.issuerRef" }}
{{- end }}

{{- if and (include "jackdaw.hasLogins" .) (not .Values.auth.existingSecret) (not (include "jackdaw.canLookUp" .)) }}
{{- fail "without access to the cluster, as with helm template or Argo CD, every run would generate new passwords: set auth.existingSecret to a secret with the keys admin-password and broker-password, or use --dry-run=server" }}
{{- end }}

{{- if and .Values.metrics.serviceMonitor.enabled (include "jackdaw.isSecured" .) (not (include "jackdaw.metricsSecret" .)) }}
{{- fail "Prometheus needs a login to see the names of topics and groups, and without access to the cluster, as with helm template or Argo CD, the chart cannot generate one: set metrics.existingSecret to a secret whose key password has at least 16 characters" }}
{{- end }}
{{- with .Values.metrics.existingSecret }}
{{- $length := lookup "v1" "Secret" $.Release.Namespace . | dig "data" "password" "" | b64dec | trim | len }}
{{- if eq . (printf "%s-metrics" $name) }}
{{- fail (printf "metrics.existingSecret is %s, which is the name of a secret of the chart: choose another name" .) }}
{{- else if and (gt $length 0) (lt $length 16) }}
{{- fail (printf "the password in the secret %s has %d characters, and brokers require at least 16: choose a longer one" . $length) }}
{{- end }}
{{- end }}

{{- /* The chart's own choice of a protocol must not expose anything. A protocol that the user has set is the user's decision. */}}
{{- $protocol := include "jackdaw.clientProtocol" . }}
{{- if not .Values.listeners.client.protocol }}
{{- $hasTls := include "jackdaw.hasTls" . }}
{{- /* The chart never chooses SSL, so values have been dropped. The one that requires certificates may be among them. */}}
{{- if eq $protocol "SSL" }}
{{- fail "this cluster has the protocol SSL, whose logins depend on config: set listeners.client.protocol=SSL, and keep any ssl.client.auth that the cluster has had" }}
{{- end }}
{{- if and (or .Values.tls.secretName .Values.tls.issuerRef) (not $hasTls) }}
{{- fail (printf "the certificate would not be used, because this cluster keeps its protocol %s: see \"Secure a running cluster\" in docs/operate/kubernetes.md" $protocol) }}
{{- end }}
{{- $exposure := "" }}
{{- if .Values.external.enabled }}
{{- $exposure = "external clients would send records" }}
{{- else if regexMatch `(?mi)^\S*sasl\.enabled\.mechanisms=.*(PLAIN|OAUTHBEARER)` (include "jackdaw.properties" .) }}
{{- $exposure = "PLAIN and single sign-on would send passwords and tokens" }}
{{- else if and (include "jackdaw.registryPort" .) (not $hasTls) }}
{{- $exposure = "clients of the schema registry and the HTTP gateway would send passwords" }}
{{- else if and (include "jackdaw.consolePort" .) (has .Values.console.service.type (list "NodePort" "LoadBalancer")) (not $hasTls) }}
{{- $exposure = "users of the console would send passwords" }}
{{- end }}
{{- if and $exposure (eq $protocol "SASL_PLAINTEXT") }}
{{- fail (printf "without TLS, %s unencrypted: set tls.secretName or tls.issuerRef, or follow \"Secure a running cluster\" in docs/operate/kubernetes.md if the cluster exists. To go without encryption, set listeners.client.protocol=SASL_PLAINTEXT" $exposure) }}
{{- end }}
{{- end }}

{{- if and (include "jackdaw.hasNetworkPolicy" .) .Values.networkPolicy.clients .Values.external.enabled (not (include "jackdaw.externalPeers" .)) (not (include "jackdaw.requiresLogin" .)) }}
{{- fail "networkPolicy.clients does not restrict the external port, so anyone could read all records there: list the addresses of external clients in networkPolicy.externalClients, such as { ipBlock: { cidr: 10.0.0.0/8 } }" }}
{{- end }}

{{- $sso := .Values.sso | default dict }}
{{- $ssoKeys := list $sso.clientSecretKey $sso.caKey | compact }}
{{- if values $sso | compact }}
{{- if not (and $sso.issuer $sso.jwksUrl $sso.audience) }}
{{- fail "single sign-on needs all of sso.issuer, sso.jwksUrl and sso.audience" }}
{{- else if not (hasPrefix "SASL_" $protocol) }}
{{- fail "single sign-on needs SASL: set listeners.client.protocol=SASL_SSL" }}
{{- else if and $sso.clientId (not (contains "jackdaw.console.url=" (include "jackdaw.properties" .))) }}
{{- fail "sso.clientId needs the address to which the provider redirects users: set console.url" }}
{{- else if and $ssoKeys (not .Values.existingSecret) }}
{{- fail "sso.clientSecretKey and sso.caKey name keys of a secret: set existingSecret" }}
{{- end }}
{{- end }}

{{- $store := .Values.store | default dict }}
{{- $storeKeys := list $store.secretKey $store.accessKeyIdKey | compact }}
{{- if values $store | compact }}
{{- $scheme := $store.url | default "" | trunc 2 }}
{{- $credentials := $store.credentials | default "" }}
{{- if not $store.url }}
{{- fail "the values under store have no effect without store.url: set it" }}
{{- else if and (eq $scheme "az") $credentials (not $store.azureAccount) }}
{{- fail "a store on Azure needs the name of its storage account: set store.azureAccount" }}
{{- else if and $store.azureClientId (not (and (eq $scheme "az") (has $credentials (list "node" "")))) }}
{{- fail "store.azureClientId selects one of the identities of a node on Azure: use an az:// URL and store.credentials=node" }}
{{- else if and (eq $credentials "secret") (not (and .Values.existingSecret $store.secretKey)) }}
{{- fail "store.credentials=secret needs a secret and a key in it: set existingSecret and store.secretKey" }}
{{- else if and $storeKeys (ne $credentials "secret") }}
{{- fail "store.secretKey and store.accessKeyIdKey apply only to keys: set store.credentials=secret" }}
{{- else if and $storeKeys (ne (eq $scheme "s3") (not (empty $store.accessKeyIdKey))) }}
{{- fail "store.accessKeyIdKey is required for an s3:// URL, and must be empty for any other" }}
{{- else if and (include "jackdaw.storeLabels" .) .Values.serviceAccount.create (not (hasKey (.Values.serviceAccount.annotations | default dict) "azure.workload.identity/client-id")) }}
{{- fail "a workload identity on AKS needs its client id: set azure.workload.identity/client-id in serviceAccount.annotations" }}
{{- end }}
{{- end }}

{{- if .Values.external.enabled }}
{{- if and (not .Values.external.domain) (lt (len .Values.external.hosts) $count) }}
{{- fail (printf "external.hosts has %d names for %d brokers: name one for each, or set external.domain" (len .Values.external.hosts) $count) }}
{{- end }}
{{- range append .Values.external.hosts .Values.external.domain | compact }}
{{- if not (regexMatch "^([A-Za-z0-9_.-]+|\\[[0-9A-Fa-f:.]+\\])$" .) }}
{{- fail (printf "external.hosts or external.domain has %q: give a host name or an address, without a scheme or port, and an IPv6 address in brackets" .) }}
{{- end }}
{{- end }}
{{- if and (eq .Values.external.type "NodePort") (lt (len .Values.external.nodePorts) $count) }}
{{- fail (printf "external.nodePorts has %d ports for %d brokers: name one for each" (len .Values.external.nodePorts) $count) }}
{{- end }}
{{- end }}

{{- $ports := list "9092" "9093" "9644" "9645" (include "jackdaw.consolePort" .) (include "jackdaw.registryPort" .) }}
{{- if include "jackdaw.extraProtocol" . }}{{ $ports = append $ports "9094" }}{{ end }}
{{- if .Values.external.enabled }}{{ $ports = append $ports (include "jackdaw.text" .Values.external.port) }}{{ end }}
{{- $ports = compact $ports }}
{{- if ne (len $ports) (len (uniq $ports)) }}
{{- fail (printf "a port is used twice in %s: change external.port or schema.registry.port" ($ports | join ", ")) }}
{{- end }}

{{- range .Values.topics }}
{{- if gt (int .replicationFactor) $count }}
{{- fail (printf "the topic %s has replicationFactor %d, but replicaCount is %d" .name (int .replicationFactor) $count) }}
{{- end }}
{{- end }}

{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- if eq (toJson .spec.selector.matchLabels) (include "jackdaw.selector" $ | fromYaml | toJson) }}

{{- if ne .metadata.name $name }}
{{- fail (printf "renaming %s to %s would replace the cluster with an empty one: restore nameOverride and fullnameOverride" .metadata.name $name) }}
{{- end }}

{{- $storage := "disabled" }}
{{- range .spec.volumeClaimTemplates }}{{ $storage = include "jackdaw.describeClaim" . }}{{ end }}
{{- if ne $storage (include "jackdaw.storage" $) }}
{{- fail (printf "Kubernetes cannot change a StatefulSet's volumes from (%s) to (%s): restore the persistence values, or see \"Grow the volumes\" in docs/operate/kubernetes.md" $storage (include "jackdaw.storage" $)) }}
{{- end }}

{{- /* A restarted broker must find its secrets, and still trust the others. A cluster that is down may get any secret. */}}
{{- if .status.readyReplicas }}
{{- $needed := list (list "existingSecret" $.Values.existingSecret (concat $ssoKeys $storeKeys)) }}
{{- $needed = append $needed (list "metrics.existingSecret" $.Values.metrics.existingSecret (list "password")) }}
{{- if include "jackdaw.hasLogins" $ }}
{{- $needed = append $needed (list "auth.existingSecret" $.Values.auth.existingSecret (list "admin-password" "broker-password")) }}
{{- end }}
{{- if and (include "jackdaw.hasTls" $) (not $.Values.tls.issuerRef) }}
{{- $needed = append $needed (list "tls.secretName" $.Values.tls.secretName (list "tls.crt" "tls.key" "ca.crt")) }}
{{- end }}
{{- range $.Values.users }}
{{- $needed = append $needed (list (printf "the passwordSecret of %s" .name) .passwordSecret.name (list .passwordSecret.key)) }}
{{- end }}
{{- range $needed }}
{{- $value := index . 0 }}
{{- $secretName := index . 1 }}
{{- if $secretName }}
{{- $secret := lookup "v1" "Secret" $.Release.Namespace $secretName }}
{{- if not $secret }}
{{- fail (printf "%s is %s, but the namespace %s has no such secret: create it first" $value $secretName $.Release.Namespace) }}
{{- end }}
{{- range index . 2 }}
{{- if not (dig "data" . "" $secret) }}{{ fail (printf "%s is %s, but that secret has no %s: add it first" $value $secretName .) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- range .spec.template.spec.volumes }}
{{- $secret := get (dict "logins" (include "jackdaw.authSecret" $) "tls" (include "jackdaw.tlsSecret" $)) .name }}
{{- if and $secret (ne $secret .secret.secretName) }}
{{- $key := ternary "ca.crt" "broker-password" (eq .name "tls") }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace .secret.secretName | dig "data" $key "" | b64dec | trim }}
{{- $new := lookup "v1" "Secret" $.Release.Namespace $secret | dig "data" $key "" | b64dec | trim }}
{{- if and (eq .name "logins") (eq (include "jackdaw.links" $) "password") (ne $old $new) }}
{{- fail (printf "the secret %s must have the same broker-password as %s, or restarted brokers could not reach the others" $secret .secret.secretName) }}
{{- else if and (eq .name "tls") (include "jackdaw.hasTls" $) $old $new (ne (include "jackdaw.certificates" $old) (include "jackdaw.certificates" $new)) }}
{{- fail (printf "the secrets %s and %s have different CAs, so restarted brokers could not reach the others: first put both CAs into ca.crt of both secrets" $secret .secret.secretName) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- end }}
{{- end }}
