# Values to upgrade a release of MetalLB's chart to Bellwether's chart (docs/migration.md).
metallbNames: true
image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
connectionForwarding: true
# Removes an image of MetalLB from the values of the release.
controller:
  image: { repository: '', tag: '' }
speaker:
  image: { repository: '', tag: '' }
  releaseCordoned: true
  # Replaces a speaker only when you delete its pod.
  updateStrategy: { type: OnDelete }
