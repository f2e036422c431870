{{- include "jackdaw.checks" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "jackdaw.fullname" . }}
  {{- include "jackdaw.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "jackdaw.headless" . }}
  replicas: {{ int64 .Values.replicaCount }}
  # A majority of the voters must start together. Updates still roll one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      {{- include "jackdaw.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "jackdaw.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "jackdaw.properties" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "jackdaw.serviceAccount" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ int64 .Values.terminationGracePeriodSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise, every start changes the ownership of all files in the volume.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- if .Values.topologySpreadConstraints }}
        {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
        {{- else }}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "jackdaw.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      containers:
        - name: broker
          image: {{ include "jackdaw.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [sh, /etc/jackdaw/start.sh]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Replicas of a partition avoid brokers that run on the same node.
            - name: JACKDAW_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # The CLI in this pod finds the cluster through /etc/jackdaw/cluster.properties.
            - { name: XDG_CONFIG_HOME, value: /etc }
            - { name: JACKDAW_PROFILE, value: cluster }
            {{- if .Values.rack.enabled }}
            - name: JACKDAW_BROKER_RACK
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: client, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: admin, containerPort: 9644 }
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: {{ int64 .Values.external.port }} }
            {{- end }}
          # After a crash, a broker recovers its logs before it responds.
          startupProbe:
            httpGet: { path: /health/live, port: admin, scheme: {{ include "jackdaw.scheme" . }} }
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/jackdaw }
            {{- include "jackdaw.mounts" . | nindent 12 }}
            {{- if .Values.external.enabled }}
            - { name: external, mountPath: /etc/jackdaw-external }
            {{- end }}
            {{- if .Values.existingSecret }}
            - { name: own, mountPath: /run/secrets/jackdaw/own }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "jackdaw.volumes" (dict "root" . "optional" false) | nindent 8 }}
        {{- if .Values.external.enabled }}
        - { name: external, configMap: { name: {{ include "jackdaw.fullname" . }}-external } }
        {{- end }}
        {{- with .Values.existingSecret }}
        - { name: own, secret: { secretName: {{ . }} } }
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .Values.persistence.whenDeleted }}
    whenScaled: {{ .Values.persistence.whenScaled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
