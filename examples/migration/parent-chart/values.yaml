metallb:
  metallbNames: true
  image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
  connectionForwarding: true
