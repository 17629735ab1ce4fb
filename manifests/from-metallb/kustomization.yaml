# Component for a kustomization that replaces MetalLB's manifest (docs/migration.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [webhook-secret.yaml]
