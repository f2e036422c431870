{{/* Who can connect to the brokers: the client protocol, the login for metrics, and the network policy. */}}

{{/* The protocol of the client listeners. It is cached, because choosing it takes requests to Kubernetes. */}}
{{- define "jackdaw.clientProtocol" -}}
{{- if not (hasKey .Values "clientProtocol") -}}
{{- $_ := set .Values "clientProtocol" (.Values.listeners.client.protocol | default "") -}}
{{- if not .Values.clientProtocol }}{{ $_ := set .Values "clientProtocol" (include "jackdaw.defaultProtocol" .) }}{{ end -}}
{{- end -}}
{{- .Values.clientProtocol -}}
{{- end -}}

{{/* A new cluster requires logins, and an existing one keeps its protocol. If the chart cannot tell which it is, it fails. */}}
{{- define "jackdaw.defaultProtocol" -}}
{{- $name := include "jackdaw.fullname" . -}}
{{- $properties := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "server.properties" "" -}}
{{- $installed := regexFind `(?m)^listener\.security\.protocol\.map=.*$` $properties | regexFind `\bCLIENT:\w+` | trimPrefix "CLIENT:" -}}
{{- $earlier := "A cluster that was installed without this value by release 0.8.0 or earlier has PLAINTEXT" -}}
{{- if not (include "jackdaw.canLookUp" .) -}}
{{- fail (printf "without access to the cluster, as with helm template or Argo CD, the chart cannot tell whether this release exists: set listeners.client.protocol. Use SASL_SSL or SASL_PLAINTEXT for a new cluster, and the current protocol for an existing one. %s" $earlier) -}}
{{- else if $installed -}}
{{- $installed -}}
{{- else if .Values.restoreMode -}}
{{- fail (printf "restoreMode needs the protocol of the cluster that was backed up: set listeners.client.protocol. %s" $earlier) -}}
{{- else if include "jackdaw.hasVolumes" . -}}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-protocol" $name) | dig "data" "client" "" -}}
{{- . -}}
{{- else -}}
{{- fail (printf "the claims data-%s-N belong to an earlier installation, and the chart cannot tell whether it required logins: set listeners.client.protocol to the protocol that it had. %s" $name $earlier) -}}
{{- end -}}
{{- else if or .Values.tls.secretName .Values.tls.issuerRef -}}
SASL_SSL
{{- else -}}
SASL_PLAINTEXT
{{- end -}}
{{- end -}}

{{/* Whether the brokers' pods would get any existing volume. */}}
{{- define "jackdaw.hasVolumes" -}}
{{- if .Values.persistence.enabled -}}
{{- $pattern := printf `^data-%s-\d+$` (include "jackdaw.fullname" . | regexQuoteMeta) -}}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
{{- if and (regexMatch $pattern .metadata.name) (not .metadata.deletionTimestamp) }}yes{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Whether clients must authenticate, with SASL or with a certificate. */}}
{{- define "jackdaw.requiresLogin" -}}
{{- $protocol := include "jackdaw.clientProtocol" . -}}
{{- $config := include "jackdaw.flatten" .Values.config | fromJson -}}
{{- $clientAuth := get $config "listener.name.client.ssl.client.auth" | default (get $config "ssl.client.auth") | lower -}}
{{- if or (hasPrefix "SASL_" $protocol) (and (eq $protocol "SSL") (eq $clientAuth "required")) }}yes{{ end -}}
{{- end -}}

{{/* Whether anonymous clients lack full access, because they must log in or because ACLs apply to them. */}}
{{- define "jackdaw.isSecured" -}}
{{- $config := include "jackdaw.flatten" .Values.config | fromJson -}}
{{- $hasAcls := and (get $config "authorizer.class.name") (not (contains "User:ANONYMOUS" (get $config "super.users"))) -}}
{{- if or (include "jackdaw.requiresLogin" .) $hasAcls }}yes{{ end -}}
{{- end -}}

{{/* The name of the secret with the password for /metrics, or nothing if the brokers get none. */}}
{{- define "jackdaw.metricsSecret" -}}
{{- if .Values.metrics.existingSecret -}}
{{ .Values.metrics.existingSecret }}
{{- else if and (include "jackdaw.isSecured" .) (include "jackdaw.canLookUp" .) -}}
{{ include "jackdaw.fullname" . }}-metrics
{{- end -}}
{{- end -}}

{{/* The password for /metrics, if the chart manages it. It is cached, so that all templates get the same. */}}
{{- define "jackdaw.generatedMetricsPassword" -}}
{{- if not (hasKey .Values "generatedMetricsPassword") -}}
{{- $password := "" -}}
{{- if not .Values.metrics.existingSecret -}}
{{- with include "jackdaw.metricsSecret" . -}}
{{- $password = lookup "v1" "Secret" $.Release.Namespace . | dig "data" "password" "" | b64dec | default (randAlphaNum 32) -}}
{{- end -}}
{{- end -}}
{{- $_ := set .Values "generatedMetricsPassword" $password -}}
{{- end -}}
{{- .Values.generatedMetricsPassword -}}
{{- end -}}

{{/*
Whether the release has a network policy. Policies only add up, so one that closes the inter-broker port has to admit the clients,
and would undo a stricter policy of the user's. Unless the values ask for it, the chart therefore creates one only where logins
protect the client ports, and where no other policy covers the brokers yet.
*/}}
{{- define "jackdaw.hasNetworkPolicy" -}}
{{- $values := .Values.networkPolicy -}}
{{- if kindIs "bool" $values.enabled -}}
{{- if $values.enabled }}yes{{ end -}}
{{- else if or $values.clients $values.externalClients -}}
yes
{{- else if include "jackdaw.requiresLogin" . -}}
{{- $name := include "jackdaw.fullname" . -}}
{{- $labels := include "jackdaw.podLabels" . | fromYaml -}}
{{- $covering := list -}}
{{- range (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items -}}
{{- if and (has "Ingress" .spec.policyTypes) (include "jackdaw.selects" (dict "selector" .spec.podSelector "labels" $labels)) -}}
{{- $covering = append $covering .metadata.name -}}
{{- end -}}
{{- end -}}
{{- /* Once the chart's policy exists, later policies may rely on it. */}}
{{- if or (not $covering) (has $name $covering) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* Whether a label selector matches. Takes `selector` and `labels`. */}}
{{- define "jackdaw.selects" -}}
{{- $selector := .selector | default dict -}}
{{- $matches := list -}}
{{- range $key, $value := $selector.matchLabels }}{{ $matches = append $matches (eq (get $.labels $key) $value) }}{{ end -}}
{{- range $selector.matchExpressions -}}
{{- $exists := hasKey $.labels .key -}}
{{- $isIn := and $exists (has (get $.labels .key) (.values | default list)) -}}
{{- $matches = append $matches (get (dict "In" $isIn "NotIn" (not $isIn) "Exists" $exists "DoesNotExist" (not $exists)) .operator) -}}
{{- end -}}
{{- if not (has false $matches) }}yes{{ end -}}
{{- end -}}
