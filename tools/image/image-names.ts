/** Full names of the images in the lab. */

export const PAUSE_IMAGE = 'registry.k8s.io/pause:3.10'
/** Used by the tutorial. */
export const NGINX_IMAGE = 'docker.io/library/nginx:1.27'
/** Older tutorials name this version, which new container runtimes cannot pull. In the lab, it is the one above. */
export const OLD_NGINX_IMAGE = 'docker.io/library/nginx:1.7.9'
/** Replaces the base image of the project's Dockerfile. */
export const NODE_IMAGE = 'localhost/bellwether-lab/node:26-bookworm-slim'
