{{/* The bytes of .size, such as 1.5Gi. A unit without "i" is a power of .base: 1024 for godwit, 1000 for Kubernetes. */}}
{{- define "godwit.bytes" -}}
{{- $text := toString .size | upper | trimSuffix "B" -}}
{{- $unit := regexFind "[KMGTP]I?$" $text -}}
{{- $bytes := trimSuffix $unit $text | float64 -}}
{{- $base := ternary 1024 .base (hasSuffix "I" $unit) -}}
{{- range until (get (dict "K" 1 "M" 2 "G" 3 "T" 4 "P" 5) (trunc 1 $unit) | int) -}}
{{- $bytes = mulf $bytes $base -}}
{{- end -}}
{{- int64 $bytes -}}
{{- end -}}

{{/* A node would refuse to start with such a budget, by the same rule; see docs/sizing.md. */}}
{{- define "godwit.checkMemory" -}}
{{- $mib := 1048576 -}}
{{- $limit := ((.Values.resources).limits).memory -}}
{{- $budget := get .Values.config "memory-budget" -}}
{{- if and $limit $budget -}}
{{- $bytes := include "godwit.bytes" (dict "size" $budget "base" 1024) | int64 -}}
{{- $room := sub (include "godwit.bytes" (dict "size" $limit "base" 1000)) (mul 100 $mib) -}}
{{- if and (gt $bytes (max $room (mul 16 $mib))) (ne $bytes (mul 256 $mib)) -}}
{{- fail (printf "config.memory-budget: %v does not fit into resources.limits.memory of %v, because a node needs 100 MiB besides" $budget $limit) -}}
{{- end -}}
{{- end -}}
{{- end -}}
