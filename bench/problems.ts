/** All problems, in the order in which they run. */
import addAndUpdateAgent from './add-and-update-agent/scenario.js';
import agentRestart from './agent-restart/scenario.js';
import services from './services/scenario.js';
import allocatorBacklog from './allocator-backlog/scenario.js';
import cluster from './cluster/scenario.js';
import codec from './codec/scenario.js';
import commandTasks from './command-tasks/scenario.js';
import containers from './containers/scenario.js';
import declineFiltered from './decline-filtered/scenario.js';
import declineOffers from './decline-offers/scenario.js';
import extremeSuppressOffers from './extreme-suppress-offers/scenario.js';
import http from './http/scenario.js';
import fairGate from './fair-gate/scenario.js';
import calls from './calls/scenario.js';
import failover from './failover/scenario.js';
import fullSort from './full-sort/scenario.js';
import growth from './growth/scenario.js';
import type { Problem } from './harness/problem.js';
import idleCycle from './idle-cycle/scenario.js';
import images from './images/scenario.js';
import largeAndSmallQuota from './large-and-small-quota/scenario.js';
import metrics from './metrics/scenario.js';
import multiFrameworkAllocations from './multi-framework-allocations/scenario.js';
import nonQuotaVsQuota from './non-quota-vs-quota/scenario.js';
import oneDirtyAgent from './one-dirty-agent/scenario.js';
import overview from './overview/scenario.js';
import persistentVolumes from './persistent-volumes/scenario.js';
import pi from './pi/scenario.js';
import plan from './plan/scenario.js';
import placeRequests from './place-requests/scenario.js';
import placeTasks from './place-tasks/scenario.js';
import preemption from './preemption/scenario.js';
import registry from './registry/scenario.js';
import resourceLabels from './resource-labels/scenario.js';
import resources from './resources/scenario.js';
import security from './security/scenario.js';
import statedDemand from './stated-demand/scenario.js';
import submissions from './submissions/scenario.js';
import suppressOffers from './suppress-offers/scenario.js';
import taskHistory from './task-history/scenario.js';
import taskLife from './task-life/scenario.js';
import transport from './transport/scenario.js';
import updateAllocation from './update-allocation/scenario.js';
import wordcount from './wordcount/scenario.js';

export const PROBLEMS: readonly Problem[] = [
  overview,
  growth,
  declineOffers,
  declineFiltered,
  suppressOffers,
  extremeSuppressOffers,
  addAndUpdateAgent,
  allocatorBacklog,
  largeAndSmallQuota,
  nonQuotaVsQuota,
  multiFrameworkAllocations,
  updateAllocation,
  persistentVolumes,
  resourceLabels,
  metrics,
  fullSort,
  resources,
  idleCycle,
  oneDirtyAgent,
  statedDemand,
  placeRequests,
  preemption,
  plan,
  submissions,
  fairGate,
  calls,
  codec,
  transport,
  security,
  registry,
  http,
  wordcount,
  pi,
  cluster,
  failover,
  agentRestart,
  services,
  taskLife,
  placeTasks,
  taskHistory,
  commandTasks,
  images,
  containers,
];
