{{/* Copies the map `from` into `into` under dotted names, so that `log.level: debug` and `log: {level: debug}` are equal. */}}
{{- define "dgt.flatten" -}}
{{- range $key, $value := .from -}}
{{- $name := print $.prefix $key -}}
{{- if kindIs "map" $value -}}
{{- include "dgt.flatten" (dict "from" $value "into" $.into "prefix" (print $name ".")) -}}
{{- else if hasKey $.into $name -}}
{{- fail (printf "`settings` has %s, which is set already: by the chart, by another value, or twice" $name) -}}
{{- else if not (kindIs "invalid" $value) -}}
{{- $_ := set $.into $name $value -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The node's settings file. */}}
{{- define "dgt.settings" -}}
{{- $api := .Values.api -}}
{{- $any := ternary "[::]" "0.0.0.0" (.Values.ipv6 | default false) -}}
{{- $all := dict
  "api.address" (print $any ":8108")
  "admin.address" (print $any ":8115")
  "admin.tls_certificate" "/etc/dgt/admin/admin.crt"
  "admin.tls_key" "/etc/dgt/admin/admin.key"
  "network.address" (print $any ":8101")
  "network.advertise" (include "dgt.advertise" .) -}}
{{- with .Values.join -}}
{{- $_ := set $all "network.join" . -}}
{{- end -}}
{{- if include "dgt.apiHasTls" . -}}
{{- $_ := set $all "api.tls_certificate" "/etc/dgt/api/tls.crt" -}}
{{- $_ := set $all "api.tls_key" "/etc/dgt/api/tls.key" -}}
{{- end -}}
{{- if $api.login -}}
{{- $_ := required "`api.login` needs `api.tlsSecret`: tokens are accepted only over TLS" (include "dgt.apiHasTls" .) -}}
{{- $_ := set $all "api.login" true -}}
{{- end -}}
{{- $jwt := $api.jwt | default dict -}}
{{- range $key, $value := $jwt -}}
{{- if and $value (not $api.login) -}}
{{- fail "`api.jwt` needs `api.login`" -}}
{{- else if and $value (ne $key "issuers") -}}
{{- $_ := set $all (print "api.jwt." $key) $value -}}
{{- end -}}
{{- end -}}
{{- include "dgt.flatten" (dict "from" .Values.settings "into" $all "prefix" "") -}}
{{- /* The node refuses these two cases as well, but only after Kubernetes has stopped the running pod. */ -}}
{{- if not (hasKey $all "api.login") -}}
{{- if not (kindIs "bool" $api.login) -}}
{{- fail "api.login is not set, and every pod of the cluster can reach the REST port. In own.yaml, set `api: {login: true}`, with `tlsSecret` if the site has no nodes.crt. To let anybody read the ledger, set `api: {login: false}`. See docs/operate/kubernetes.md#the-login" -}}
{{- end -}}
{{- $_ := set $all "api.login" false -}}
{{- end -}}
{{- $component := get $all "component.address" | toString -}}
{{- $isLoopback := regexMatch `^(tcp://)?(127\.[0-9.]+|localhost|\[::1\]):` $component -}}
{{- if and $component (not $isLoopback) (ne (get $all "component.exposed" | toString) "true") -}}
{{- fail "component.address is beyond loopback, and that port has no login. Run the processors in `extraContainers` and use tcp://127.0.0.1:4004, or set `component.exposed: true` in `settings`" -}}
{{- end -}}
{{- /* JSON's strings, numbers and booleans are also TOML's. */ -}}
{{- range $key, $value := $all -}}
{{ toJson $key }} = {{ toJson $value }}
{{ end -}}
{{- /* Tables come last, because they would contain all later keys. */ -}}
{{- with $jwt.issuers -}}
{{ dict "api" (dict "jwt" (dict "issuers" .)) | toToml }}
{{- end -}}
{{- end -}}
