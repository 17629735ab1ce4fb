metallb:
  metallbNames: true
  image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
  connectionForwarding: true
  speaker: { releaseCordoned: true } # kubectl drain moves the layer 2 addresses
