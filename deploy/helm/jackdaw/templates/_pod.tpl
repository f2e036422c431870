{{/* Changes whenever the brokers' pods must be replaced. */}}
{{- define "jackdaw.podChecksum" -}}
{{ include "jackdaw.pod" . | fromYaml | toJson | sha256sum | trunc 12 | printf "pods-%s" }}
{{- end -}}

{{/*
The value `affinity`, plus the terms that keep the brokers apart. By default they are only preferences, because a pod whose volume is
bound to another broker's node must still be scheduled.
*/}}
{{- define "jackdaw.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $apart := $affinity.podAntiAffinity | default dict -}}
{{- $brokers := dict "matchLabels" (include "jackdaw.selector" . | fromYaml) -}}
{{- $node := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $brokers -}}
{{- $preferred := append ($apart.preferredDuringSchedulingIgnoredDuringExecution | default list) (dict "weight" 100 "podAffinityTerm" $node) -}}
{{- if not .Values.topologySpreadConstraints -}}
{{- $preferred = append $preferred (dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "topology.kubernetes.io/zone" "labelSelector" $brokers)) -}}
{{- end -}}
{{- $_ := set $apart "preferredDuringSchedulingIgnoredDuringExecution" $preferred -}}
{{- if .Values.requireSeparateNodes -}}
{{- $_ := set $apart "requiredDuringSchedulingIgnoredDuringExecution" (append ($apart.requiredDuringSchedulingIgnoredDuringExecution | default list) $node) -}}
{{- end -}}
{{- set $affinity "podAntiAffinity" $apart | toYaml -}}
{{- end -}}

{{/* The value `resources`. GKE Autopilot rejects a pod that requires a node of its own unless it requests 500m of CPU. */}}
{{- define "jackdaw.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) -}}
{{- if and .Values.requireSeparateNodes (.Capabilities.APIVersions.Has "auto.gke.io/v1") -}}
{{- $requests := $resources.requests | default dict -}}
{{- $cpu := $requests.cpu | default "500m" | toString -}}
{{- if lt (divf (trimSuffix "m" $cpu) (ternary 1000 1 (hasSuffix "m" $cpu))) 0.5 -}}
{{- $_ := set $requests "cpu" "500m" -}}
{{- end -}}
{{- end -}}
{{- with $resources }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "jackdaw.podLabels" -}}
{{ include "jackdaw.strings" (list .Values.commonLabels .Values.podLabels (include "jackdaw.storeLabels" . | fromYaml) (include "jackdaw.selector" . | fromYaml)) }}
{{- end -}}

{{/* The brokers' pod template. */}}
{{- define "jackdaw.pod" -}}
{{- /* A change to anything that a broker reads at startup must restart it. */}}
{{- $startup := list (include "jackdaw.properties" .) (include "jackdaw.start" .) }}
{{- with include "jackdaw.secretProxy" . }}{{ $startup = append $startup . }}{{ end }}
{{- with include "jackdaw.generatedMetricsPassword" . }}{{ $startup = append $startup . }}{{ end }}
{{- if .Values.external.enabled }}{{ $startup = append $startup (pick .Values.external "type" "domain" "hosts" "nodePorts") }}{{ end -}}
metadata:
  labels:
    {{- include "jackdaw.podLabels" . | nindent 4 }}
  annotations:
    {{- include "jackdaw.strings" (list .Values.commonAnnotations .Values.podAnnotations (dict "checksum/config" (toJson $startup | sha256sum))) | nindent 4 }}
spec:
  {{- include "jackdaw.podSpec" . | nindent 2 }}
  serviceAccountName: {{ include "jackdaw.serviceAccount" . | quote }}
  terminationGracePeriodSeconds: {{ int64 .Values.terminationGracePeriodSeconds }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . }}
  {{- end }}
  affinity:
    {{- include "jackdaw.affinity" . | nindent 4 }}
  topologySpreadConstraints:
    {{- if .Values.topologySpreadConstraints }}
    {{- toYaml .Values.topologySpreadConstraints | nindent 4 }}
    {{- else }}
    {{- /* The scheduler ignores all constraints for a node that lacks one of their labels, so zones are left to the affinity. */}}
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "jackdaw.selector" . | nindent 10 }}
    {{- end }}
  containers:
    - name: broker
      {{- include "jackdaw.container" . | nindent 6 }}
      {{- if .Values.restoreMode }}
      command: [sh, -c, 'trap exit TERM; sleep infinity & wait']
      {{- else }}
      command: [sh, /etc/jackdaw/start.sh]
      {{- end }}
      env:
        - name: POD_NAME
          valueFrom: { fieldRef: { fieldPath: metadata.name } }
        # Replicas of a partition avoid brokers that run on the same node.
        - name: JACKDAW_MACHINE
          valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
        # The CLI in this pod finds the cluster through /etc/jackdaw/cluster.properties.
        - { name: XDG_CONFIG_HOME, value: /etc }
        - { name: JACKDAW_PROFILE, value: cluster }
        {{- if hasPrefix "password" (include "jackdaw.links" .) }}
        # The secret has this key only during a rotation.
        - name: JACKDAW_INTER_BROKER_PREVIOUS_PASSWORD
          valueFrom: { secretKeyRef: { name: {{ include "jackdaw.authSecret" . | quote }}, key: previous-broker-password, optional: true } }
        {{- end }}
        {{- with include "jackdaw.metricsSecret" . }}
        # A missing secret raises an alert, and must not keep a broker from starting.
        - name: JACKDAW_METRICS_PASSWORD
          valueFrom: { secretKeyRef: { name: {{ quote . }}, key: password, optional: true } }
        {{- end }}
        {{- if .Values.rack.enabled }}
        - name: JACKDAW_BROKER_RACK
          valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - { name: client, containerPort: 9092 }
        - { name: controller, containerPort: 9093 }
        - { name: admin, containerPort: 9644 }
        {{- with include "jackdaw.consolePort" . }}
        - { name: console, containerPort: {{ . }} }
        {{- end }}
        {{- if include "jackdaw.extraProtocol" . }}
        - { name: extra, containerPort: 9094 }
        {{- end }}
        {{- with include "jackdaw.registryPort" . }}
        - { name: registry, containerPort: {{ . }} }
        {{- end }}
        {{- if .Values.external.enabled }}
        - { name: external, containerPort: {{ int64 .Values.external.port }} }
        {{- end }}
      {{- if not .Values.restoreMode }}
      # After a crash, a broker recovers its logs before it responds.
      startupProbe:
        {{- /* The script runs the CLI, which must fit into the memory limit beside the broker. */}}
        {{- $limit := dig "limits" "memory" "" (.Values.resources | default dict) | default "1Gi" | include "jackdaw.text" }}
        {{- if ge (include "jackdaw.bytes" $limit | int64) 268435456 }}
        exec: { command: [bash, /etc/jackdaw/has-started.sh] }
        timeoutSeconds: 60
        {{- else }}
        httpGet: { path: /health/live, port: admin, scheme: {{ include "jackdaw.scheme" . }} }
        {{- end }}
        periodSeconds: 2
        failureThreshold: 900
      readinessProbe:
        httpGet: { path: /health/ready, port: admin, scheme: {{ include "jackdaw.scheme" . }} }
        periodSeconds: 5
        timeoutSeconds: 3
      livenessProbe:
        httpGet: { path: /health/live, port: admin, scheme: {{ include "jackdaw.scheme" . }} }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      {{- end }}
      {{- with include "jackdaw.resources" . }}
      resources:
        {{- . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/jackdaw }
        - { name: config, mountPath: /etc/jackdaw }
        {{- if include "jackdaw.hasLogins" . }}
        - { name: logins, mountPath: /run/secrets/jackdaw/logins }
        {{- end }}
        {{- if include "jackdaw.hasTls" . }}
        - { name: tls, mountPath: /run/secrets/jackdaw/tls }
        {{- end }}
        {{- if .Values.external.enabled }}
        - { name: external, mountPath: /etc/jackdaw-external }
        {{- end }}
        {{- if .Values.existingSecret }}
        - { name: own, mountPath: /run/secrets/jackdaw/own }
        {{- end }}
        {{- if include "jackdaw.secretProxy" . }}
        - { name: jackdaw-http-proxy, mountPath: /run/secrets/jackdaw/http-proxy }
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - { name: config, configMap: { name: {{ include "jackdaw.fullname" . | quote }} } }
    {{- if include "jackdaw.hasLogins" . }}
    - { name: logins, secret: { secretName: {{ include "jackdaw.authSecret" . | quote }} } }
    {{- end }}
    {{- if include "jackdaw.hasTls" . }}
    - { name: tls, secret: { secretName: {{ include "jackdaw.tlsSecret" . | quote }} } }
    {{- end }}
    {{- if .Values.external.enabled }}
    - { name: external, configMap: { name: {{ include "jackdaw.fullname" . }}-external } }
    {{- end }}
    {{- with .Values.existingSecret }}
    - { name: own, secret: { secretName: {{ quote . }} } }
    {{- end }}
    {{- if include "jackdaw.secretProxy" . }}
    - { name: jackdaw-http-proxy, secret: { secretName: {{ include "jackdaw.fullname" . }}-http-proxy } }
    {{- end }}
    {{- if not .Values.persistence.enabled }}
    - { name: data, emptyDir: {} }
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
