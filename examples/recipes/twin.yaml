# Copy the spec of your Service, with its traffic policy and source ranges, but without cluster IPs and node ports.
apiVersion: v1
kind: Service
metadata:
  name: nginx-twin
  annotations: { metallb.io/loadBalancerIPs: 172.18.0.60 }
spec:
  type: LoadBalancer
  selector: { app: nginx }
  ports: [{ port: 80 }]
