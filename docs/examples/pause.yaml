# A patch for the StatefulSets of statefulset.yaml. Each new pod then keeps its volume, its variables and its secrets, but starts
# no controller or backup. Pods that are running stay as they are until you delete them.
#   kubectl patch statefulset hayward --type json --patch-file pause.yaml
# docs/operating/recovery.md says when to use it, and how to undo it.
- {op: add, path: /spec/updateStrategy, value: {type: OnDelete}}
- {op: add, path: /spec/template/spec/containers/0/command, value: [hayward, pause]}
- {op: add, path: /spec/template/spec/containers/0/args, value: []}
# A paused pod serves no HTTP, so a probe would restart it.
- {op: add, path: /spec/template/spec/containers/0/startupProbe, value: null}
- {op: add, path: /spec/template/spec/containers/0/livenessProbe, value: null}
- {op: add, path: /spec/template/spec/containers/0/readinessProbe, value: null}
