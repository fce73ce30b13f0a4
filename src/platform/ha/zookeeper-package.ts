/** The ZooKeeper client. The build copies the package into this module (docs/adr/0015). */
export { default } from 'node-zookeeper-client';
