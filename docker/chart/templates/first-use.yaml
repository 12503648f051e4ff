{{- /*
Cloud storage binds a claim only when a pod mounts it, and `helm --wait` waits for all claims. The node's pod cannot
mount this one, because the CronJob's pods would then have to run on its machine.
*/ -}}
{{- if and .Release.IsInstall (not .Values.storage.backups.existingClaim) (not .Values.job.args) }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, and tools that render the chart themselves take each change for an install.
  name: {{ include "dgt.node" . }}-first-use-{{ list (omit .Values "gateway") .Chart.AppVersion | toJson | sha256sum | trunc 6 }}
  labels:
    {{- include "dgt.labels" . | nindent 4 }}
    app.kubernetes.io/component: first-use
spec:
  template:
    metadata:
      labels: {{- include "dgt.podLabels" (list . "first-use") | nindent 8 }}
    spec:
      {{- include "dgt.backupPod" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: dgt
          {{- include "dgt.container" . | nindent 10 }}
          args: [version]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          volumeMounts: [{name: backups, mountPath: /backups}]
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: {{ include "dgt.claim" (list . "backups") }}}
{{- end }}
