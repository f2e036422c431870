{{ include "jackdaw.hook" (dict
  "root" . "name" "before-upgrade" "hooks" "pre-install,pre-upgrade" "seconds" .Values.scaleDown.timeoutSeconds
  "script" (include "jackdaw.check" .)) }}
---
{{ include "jackdaw.hook" (dict
  "root" . "name" "before-rollback" "hooks" "pre-rollback" "seconds" .Values.scaleDown.timeoutSeconds
  "script" (include "jackdaw.check" (dict "isRollback" true "Values" .Values "Release" .Release "Chart" .Chart "Capabilities" .Capabilities "Files" .Files))) }}
{{- if not .Values.restoreMode }}
---
{{ include "jackdaw.hook" (dict
  "root" . "name" "setup" "hooks" "post-install,post-upgrade,post-rollback" "seconds" 900 "users" .Values.users
  "script" (include "jackdaw.setup" .)) }}
{{- end }}
---
{{ include "jackdaw.hook" (dict "root" . "name" "test" "hooks" "test" "seconds" 240 "script" (include "jackdaw.test" .)) }}
