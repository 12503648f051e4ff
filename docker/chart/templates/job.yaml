{{- if .Values.job.args }}
{{- if not .Values.stopped }}
{{- fail "`job.args` needs `stopped=true`: a Job works on the files of a stopped node" }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each revision has its own.
  name: {{ include "dgt.node" . }}-job-{{ .Release.Revision }}
  labels:
    {{- include "dgt.labels" . | nindent 4 }}
    app.kubernetes.io/component: job
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "dgt.podLabels" (list . "job") | nindent 8 }}
      annotations: {{- include "dgt.homeAnnotations" dict | trim | nindent 8 }}
    spec:
      {{- include "dgt.homePod" . | nindent 6 }}
      restartPolicy: Never
      initContainers: {{- include "dgt.importKeys" . | nindent 8 }}
      containers:
        - name: dgt
          args:
            {{- range .Values.job.args }}
            {{- /* Kubernetes would replace $(NAME). */}}
            - {{ ternary . (toJson .) (kindIs "string" .) | replace "$" "$$" | toJson }}
            {{- end }}
          {{- include "dgt.homeContainer" . | nindent 10 }}
            - {name: backups, mountPath: /backups}
      volumes:
        {{- include "dgt.homeVolumes" . | nindent 8 }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ include "dgt.claim" (list . "backups") }}}
{{- end }}
