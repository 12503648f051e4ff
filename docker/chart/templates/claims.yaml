{{- range $kind, $claim := .Values.storage }}
{{- if not $claim.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "dgt.claim" (list $ $kind) }}
  labels:
    {{- include "dgt.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $kind }}
    {{- if eq $kind "keys" }}
    velero.io/exclude-from-backup: "true"
    {{- end }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $claim.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote $claim.size }}}
{{- end }}
{{- end }}
