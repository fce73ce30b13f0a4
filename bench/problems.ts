/** All problems, in the order in which they run. */
import agentRestart from './agent/agent-restart/scenario.js';
import commandTasks from './agent/command-tasks/scenario.js';
import containers from './agent/containers/scenario.js';
import images from './agent/images/scenario.js';
import addAndUpdateAgent from './allocator/add-and-update-agent/scenario.js';
import allocatorBacklog from './allocator/allocator-backlog/scenario.js';
import clusterInUse from './allocator/cluster-in-use/scenario.js';
import declineFiltered from './allocator/decline-filtered/scenario.js';
import declineOffers from './allocator/decline-offers/scenario.js';
import extremeSuppressOffers from './allocator/extreme-suppress-offers/scenario.js';
import fullSort from './allocator/full-sort/scenario.js';
import growth from './allocator/growth/scenario.js';
import idleCycle from './allocator/idle-cycle/scenario.js';
import largeAndSmallQuota from './allocator/large-and-small-quota/scenario.js';
import metrics from './allocator/metrics/scenario.js';
import multiFrameworkAllocations from './allocator/multi-framework-allocations/scenario.js';
import nonQuotaVsQuota from './allocator/non-quota-vs-quota/scenario.js';
import oneDirtyAgent from './allocator/one-dirty-agent/scenario.js';
import overview from './allocator/overview/scenario.js';
import persistentVolumes from './allocator/persistent-volumes/scenario.js';
import resourceLabels from './allocator/resource-labels/scenario.js';
import resources from './allocator/resources/scenario.js';
import smallCycles from './allocator/small-cycles/scenario.js';
import suppressOffers from './allocator/suppress-offers/scenario.js';
import updateAllocation from './allocator/update-allocation/scenario.js';
import type { Problem } from './harness/problem.js';
import services from './jobs/services/scenario.js';
import submissions from './jobs/submissions/scenario.js';
import upload from './jobs/upload/scenario.js';
import calls from './library/calls/scenario.js';
import fairGate from './library/fair-gate/scenario.js';
import cluster from './master/cluster/scenario.js';
import failover from './master/failover/scenario.js';
import http from './master/http/scenario.js';
import placeTasks from './master/place-tasks/scenario.js';
import registry from './master/registry/scenario.js';
import taskHistory from './master/task-history/scenario.js';
import taskLife from './master/task-life/scenario.js';
import pi from './modules/pi/scenario.js';
import wordcount from './modules/wordcount/scenario.js';
import workers from './modules/workers/scenario.js';
import codec from './network/codec/scenario.js';
import security from './network/security/scenario.js';
import transport from './network/transport/scenario.js';
import offerFlow from './scheduling/offer-flow/scenario.js';
import placeRequests from './scheduling/place-requests/scenario.js';
import plan from './scheduling/plan/scenario.js';
import preemption from './scheduling/preemption/scenario.js';
import statedDemand from './scheduling/stated-demand/scenario.js';

export const PROBLEMS: readonly Problem[] = [
  overview,
  growth,
  clusterInUse,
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
  smallCycles,
  statedDemand,
  offerFlow,
  placeRequests,
  preemption,
  plan,
  submissions,
  upload,
  fairGate,
  calls,
  codec,
  transport,
  security,
  registry,
  http,
  wordcount,
  pi,
  workers,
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
