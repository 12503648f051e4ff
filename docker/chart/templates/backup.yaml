{{- if .Values.backup.schedule }}
{{- $node := include "dgt.node" . }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $node }}-backup
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ .Values.stopped }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A Job that hangs would otherwise forbid all later ones.
      activeDeadlineSeconds: {{ int (.Values.backup.deadlineSeconds | default 72000) }}
      template:
        metadata:
          labels: {{- include "dgt.podLabels" (list . "backup") | nindent 12 }}
        spec:
          {{- include "dgt.backupPod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: dgt
              {{- include "dgt.container" . | nindent 14 }}
              args:
                - backup
                - create
                - $(POD)
                - --url=https://{{ $node }}:8115
                - --token-file=/etc/dgt/backup/backup.token
                - --compress
                - --fetch=/backups
                - --keep={{ int .Values.backup.keep }}
                {{- if .Values.backup.incremental }}
                - --incremental
                - --full-every={{ .Values.backup.fullEvery | default "30d" }}
                - --trust-linked
                {{- end }}
              resources:
                requests: {cpu: 100m, memory: 64Mi}
                limits: {memory: 1Gi}
              env:
                - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: SSL_CERT_DIR, value: /etc/dgt/trusted}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: token, mountPath: /etc/dgt/backup}
                - {name: trusted, mountPath: /etc/dgt/trusted}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ include "dgt.claim" (list . "backups") }}}
            - name: token
              secret:
                secretName: {{ include "dgt.secret" . }}
                defaultMode: 0440
                items: [{key: backup.token, path: backup.token}]
            {{- include "dgt.trustedVolume" . | nindent 12 }}
{{- end }}
