{{/* Empty if the REST interface serves http. */}}
{{- define "dgt.apiHasTls" -}}
{{- if or .Values.api.tlsSecret .Values.api.certificates }}true{{ end -}}
{{- end -}}

{{/* The PEM text of the certificates that the node and the gateway trust. */}}
{{- define "dgt.trusted" -}}
{{- list .Values.api.certificates .Values.trustedCertificates | compact | join "\n" -}}
{{- end -}}

{{/* The volume with tls.crt and tls.key of the REST interface. */}}
{{- define "dgt.apiVolume" -}}
{{- if .Values.api.tlsSecret }}
- name: api
  secret: {secretName: {{ quote .Values.api.tlsSecret }}, defaultMode: 0440}
{{- else if .Values.api.certificates }}
{{- include "dgt.checkSecret" . }}
- name: api
  secret:
    secretName: {{ include "dgt.secret" . }}
    defaultMode: 0440
    items: [{key: api.crt, path: tls.crt}, {key: api.key, path: tls.key}]
{{- end }}
{{- end -}}

{{/*
If the site has lost a folder of secrets, `dgt deploy helm` generates another. Kubernetes would then stop the pod, and
find no certificate for the new one, or a certificate that no client trusts. Without a cluster, `lookup` finds nothing.
*/}}
{{- define "dgt.checkSecret" -}}
{{- $node := include "dgt.node" . -}}
{{- $name := .Values.secret | default $node -}}
{{- with lookup "v1" "Secret" .Release.Namespace $name -}}
{{- $served := dig "data" "api.crt" "" . | b64dec | trim -}}
{{- if not (and $served (contains $served $.Values.api.certificates)) -}}
{{- fail (printf "the Secret %s does not contain the certificate %s-admin/api.crt. Put back the folder from which the Secret was created, and run `dgt deploy helm` again. To use the new certificate, which all clients must then trust, replace the Secret" $name $node) -}}
{{- end -}}
{{- end -}}
{{- end -}}
