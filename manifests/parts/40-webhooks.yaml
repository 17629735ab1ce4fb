apiVersion: v1
kind: Service
metadata:
  name: metallb-webhook-service
  namespace: metallb-system
  labels: { app: metallb }
spec:
  selector: { app: metallb, component: controller }
  ports:
    - { port: 443, targetPort: 9443, protocol: TCP }
---
# The controller adds its CA certificate. See docs/addresses.md for the reasons for failurePolicy Ignore, and how to
# use MetalLB's Fail instead.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: metallb-webhook-configuration
  labels: { app: metallb }
webhooks:
  - name: ipaddresspoolvalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta1-ipaddresspool
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [ipaddresspools]
        scope: Namespaced
  - name: l2advertisementvalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta1-l2advertisement
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [l2advertisements]
        scope: Namespaced
  - name: bgpadvertisementvalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta1-bgpadvertisement
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [bgpadvertisements]
        scope: Namespaced
  - name: bgppeervalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta2-bgppeer
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta2]
        operations: [CREATE, UPDATE, DELETE]
        resources: [bgppeers]
        scope: Namespaced
  - name: communityvalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta1-community
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE]
        resources: [communities]
        scope: Namespaced
  - name: bfdprofilevalidationwebhook.metallb.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate-metallb-io-v1beta1-bfdprofile
    rules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, DELETE]
        resources: [bfdprofiles]
        scope: Namespaced
  # It only warns, so it must not block or delay a Service. The API server calls it for those with our annotations
  # or misspelled ones, not for those that have only MetalLB's and those that the controller writes.
  - name: servicewarnings.bellwether.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 1
    clientConfig:
      service:
        name: metallb-webhook-service
        namespace: metallb-system
        port: 443
        path: /validate--v1-service
    rules:
      - apiGroups: ['']
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [services]
        scope: Namespaced
    matchConditions:
      - name: annotations
        expression: >-
          object.spec.type == 'LoadBalancer' && object.metadata.?annotations.orValue({}).exists(key,
          key.matches('^(bel+wea?ther|metal+b)[^/]*/') &&
          !key.matches('^bellwether[.]io/(home-node|previous-addresses)$') &&
          !key.matches('^metallb[.](io|universe[.]tf)/(address-pool|loadBalancerIPs|allow-shared-ip|ip-allocated-from-pool)$'))
