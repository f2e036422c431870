{{/* These names are part of the selector and of the brokers' addresses, so they must never change. */}}
{{- define "jackdaw.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "jackdaw.headless" -}}
{{ include "jackdaw.fullname" . }}-brokers
{{- end -}}

{{/* The DNS suffix that follows a pod's name. */}}
{{- define "jackdaw.domain" -}}
{{ include "jackdaw.headless" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "jackdaw.selector" -}}
app.kubernetes.io/name: jackdaw
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/* Labels for every object. */}}
{{- define "jackdaw.metadata" -}}
labels:
  {{- include "jackdaw.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
  {{- with .Values.commonLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .Values.commonAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "jackdaw.image" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion -}}
{{- with .Values.image.registry }}{{ . }}/{{ end }}{{ .Values.image.repository }}:{{ $tag }}
{{- end -}}

{{- define "jackdaw.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "jackdaw.fullname" .) .Values.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.serviceAccount.name }}
{{- end -}}
{{- end -}}

{{- define "jackdaw.hasLogins" -}}
{{- if hasPrefix "SASL_" .Values.listeners.client.protocol }}yes{{ end -}}
{{- end -}}

{{- define "jackdaw.hasTls" -}}
{{- if hasSuffix "SSL" .Values.listeners.client.protocol }}yes{{ end -}}
{{- end -}}

{{/* The URL scheme of the admin port, for probes and Prometheus. */}}
{{- define "jackdaw.scheme" -}}
{{- if include "jackdaw.hasTls" . }}HTTPS{{ else }}HTTP{{ end -}}
{{- end -}}

{{- define "jackdaw.authSecret" -}}
{{ default (printf "%s-logins" (include "jackdaw.fullname" .)) .Values.auth.existingSecret }}
{{- end -}}

{{- define "jackdaw.tlsSecret" -}}
{{ default (printf "%s-tls" (include "jackdaw.fullname" .)) .Values.tls.secretName }}
{{- end -}}

{{/* The bootstrap address for clients inside the Kubernetes cluster. */}}
{{- define "jackdaw.bootstrap" -}}
{{ include "jackdaw.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:9092
{{- end -}}

{{/* Formats a YAML value for a properties file: numbers without an exponent, and strings with escapes where needed. */}}
{{- define "jackdaw.property" -}}
{{- if and (kindIs "float64" .) (eq (float64 (int64 .)) .) -}}
{{ int64 . }}
{{- else if kindIs "slice" . -}}
{{ join "," . }}
{{- else -}}
{{ toString . | replace "\\" "\\\\" | replace "\r" "\\r" | replace "\n" "\\n" }}
{{- end -}}
{{- end -}}

{{/* server.properties: the chart's defaults, overridden by the values. It does not depend on replicaCount. */}}
{{- define "jackdaw.properties" -}}
{{- $client := .Values.listeners.client.protocol -}}
{{- $map := printf "CLIENT:%s,CONTROLLER:%s" $client $client -}}
{{- $listeners := "CLIENT://:9092,CONTROLLER://:9093" -}}
{{- if .Values.external.enabled -}}
{{- $map = printf "%s,EXTERNAL:%s" $map $client -}}
{{- $listeners = printf "%s,EXTERNAL://:%d" $listeners (int64 .Values.external.port) -}}
{{- end -}}
{{- $voters := int64 .Values.voters -}}
{{- $own := dict
  "process.roles" "broker,controller"
  "listeners" $listeners
  "controller.listener.names" "CONTROLLER"
  "inter.broker.listener.name" "CLIENT"
  "listener.security.protocol.map" $map
  "default.replication.factor" (min 3 $voters)
  "min.insync.replicas" (ternary 2 1 (ge $voters 3))
  "offsets.topic.replication.factor" (min 3 $voters)
  "transaction.state.log.replication.factor" (min 3 $voters)
  "log.dirs" "/var/lib/jackdaw/data"
  "admin.host" "0.0.0.0"
  "jackdaw.ready.settled.timeout.ms" 300000
  "jackdaw.console.command" (printf "kubectl exec -n %s %s-0 -- jackdaw" .Release.Namespace (include "jackdaw.fullname" .))
-}}
{{- with .Values.console.mode }}{{ $_ := set $own "jackdaw.console" . }}{{ end -}}
{{- if include "jackdaw.hasLogins" . -}}
{{- $secret := "/run/secrets/jackdaw/logins" -}}
{{- $login := printf "username=\"broker\" password=\"${directory:%s:broker-password}\" user_admin=\"${directory:%s:admin-password}\"" $secret $secret -}}
{{- $jaas := printf "org.apache.kafka.common.security.scram.ScramLoginModule required %s;" $login -}}
{{- $_ := set $own "sasl.enabled.mechanisms" "SCRAM-SHA-512" -}}
{{- $_ := set $own "sasl.mechanism.inter.broker.protocol" "SCRAM-SHA-512" -}}
{{- $_ := set $own "listener.name.client.scram-sha-512.sasl.jaas.config" $jaas -}}
{{- if .Values.external.enabled }}{{ $_ := set $own "listener.name.external.scram-sha-512.sasl.jaas.config" $jaas }}{{ end -}}
{{- $_ := set $own "authorizer.class.name" "StandardAuthorizer" -}}
{{- $_ := set $own "super.users" "User:admin" -}}
{{- end -}}
{{- if include "jackdaw.hasTls" . -}}
{{- $_ := set $own "ssl.keystore.location" "/run/secrets/jackdaw/tls" -}}
{{- $_ := set $own "ssl.truststore.location" "/run/secrets/jackdaw/tls/ca.crt" -}}
{{- /* The console receives passwords, so it needs TLS. Probes have no client certificate, so none is required. */}}
{{- $_ := set $own "admin.security.protocol" "SSL" -}}
{{- $_ := set $own "listener.name.admin.ssl.client.auth" "none" -}}
{{- end -}}
{{- range $key, $value := merge (deepCopy .Values.config) $own }}
{{ $key }}={{ include "jackdaw.property" $value }}
{{- end -}}
{{- end -}}

{{/* Config and secret volumes, for brokers and for jobs that run the CLI. */}}
{{- define "jackdaw.mounts" -}}
- { name: config, mountPath: /etc/jackdaw }
{{- if include "jackdaw.hasLogins" . }}
- { name: logins, mountPath: /run/secrets/jackdaw/logins }
{{- end }}
{{- if include "jackdaw.hasTls" . }}
- { name: tls, mountPath: /run/secrets/jackdaw/tls }
{{- end }}
{{- end -}}

{{/* Secrets are optional for pre-upgrade jobs, because the previous release may not have created them. */}}
{{- define "jackdaw.volumes" -}}
{{- $optional := ternary ", optional: true" "" .optional -}}
{{- with .root -}}
- { name: config, configMap: { name: {{ include "jackdaw.fullname" . }} } }
{{- if include "jackdaw.hasLogins" . }}
- { name: logins, secret: { secretName: {{ include "jackdaw.authSecret" . }}{{ $optional }} } }
{{- end }}
{{- if include "jackdaw.hasTls" . }}
- { name: tls, secret: { secretName: {{ include "jackdaw.tlsSecret" . }}{{ $optional }} } }
{{- end }}
{{- end -}}
{{- end -}}

{{/* Quotes a string as a single shell word. */}}
{{- define "jackdaw.word" -}}
'{{ include "jackdaw.property" . | replace "\\\\" "\\" | replace "'" "'\\''" }}'
{{- end -}}

{{/* A job that runs the CLI. Its labels differ from the brokers', so that services do not route clients to it. */}}
{{- define "jackdaw.job" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "jackdaw.fullname" .root }}-{{ .name }}
  labels:
    app.kubernetes.io/name: jackdaw-{{ .name }}
    app.kubernetes.io/instance: {{ .root.Release.Name }}
  annotations:
    helm.sh/hook: {{ .hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: {{ .tries }}
  activeDeadlineSeconds: {{ int64 .seconds }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: jackdaw-{{ .name }}
        app.kubernetes.io/instance: {{ .root.Release.Name }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- with .root.Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
      {{- with .root.Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: jackdaw
          image: {{ include "jackdaw.image" .root }}
          imagePullPolicy: {{ .root.Values.image.pullPolicy }}
          command: [sh, -euc]
          args:
            - |
              {{- .script | trim | nindent 14 }}
          env:
            - { name: XDG_CONFIG_HOME, value: /etc }
            - { name: JACKDAW_PROFILE, value: cluster }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            {{- include "jackdaw.mounts" .root | nindent 12 }}
            {{- range $i, $user := .users }}
            - { name: user-{{ $i }}, mountPath: /run/secrets/jackdaw/users/{{ $i }} }
            {{- end }}
      volumes:
        {{- include "jackdaw.volumes" (dict "root" .root "optional" true) | nindent 8 }}
        {{- range $i, $user := .users }}
        - name: user-{{ $i }}
          secret: { secretName: {{ $user.passwordSecret.name }}, items: [{ key: {{ $user.passwordSecret.key }}, path: password }] }
        {{- end }}
{{- end -}}

{{/* Fails the installation on conflicting values, with a message that says what to change. */}}
{{- define "jackdaw.checks" -}}
{{- $voters := int .Values.voters -}}
{{- if not (has $voters (list 1 3 5)) }}{{ fail (printf "voters is %d; it can be 1, 3 or 5" $voters) }}{{ end -}}
{{- if lt (int .Values.replicaCount) $voters }}
{{- fail (printf "replicaCount is %d, and the cluster has %d voters, which must all run: set voters as well when you install" (int .Values.replicaCount) $voters) }}
{{- end -}}
{{- if and (include "jackdaw.hasTls" .) (not .Values.tls.secretName) (not .Values.tls.issuerRef) }}
{{- fail (printf "listeners.client.protocol=%s needs a certificate: set tls.secretName or tls.issuerRef" .Values.listeners.client.protocol) }}
{{- end -}}
{{- if .Values.external.enabled }}
{{- $count := int .Values.replicaCount }}
{{- if and (not .Values.external.domain) (lt (len .Values.external.hosts) $count) }}
{{- fail (printf "external.hosts has %d names for %d brokers: name one for each, or set external.domain" (len .Values.external.hosts) $count) }}
{{- end }}
{{- if and (eq .Values.external.type "NodePort") (lt (len .Values.external.nodePorts) $count) }}
{{- fail (printf "external.nodePorts has %d ports for %d brokers: name one for each" (len .Values.external.nodePorts) $count) }}
{{- end }}
{{- end -}}
{{- end -}}
