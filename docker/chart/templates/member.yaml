{{- if .Values.memberService }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dgt.member" . }}-ready
  labels: {{- include "dgt.labels" . | nindent 4 }}
spec:
  selector: {{- include "dgt.memberSelector" . | nindent 4 }}
  ports: [{name: api, port: 8108, targetPort: api}]
{{- end }}
{{- with .Values.disruptionBudget.minAvailable }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dgt.member" $ | quote }}
  labels: {{- include "dgt.labels" $ | nindent 4 }}
spec:
  # maxUnavailable would not count a node that is stopped.
  minAvailable: {{ int . }}
  # Without a quorum no node is ready, and none could be moved.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "dgt.memberSelector" $ | nindent 6 }}
{{- end }}
