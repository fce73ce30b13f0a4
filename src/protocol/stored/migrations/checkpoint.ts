/** Migrates the checkpoint of an agent. Until 0.7.0, a record lacked the fields that its texts implied. */
import { withEndFields } from '../../messages/exit-text.js';
import type { CheckpointRecord } from '../checkpoint.js';
import { withRunsJobs } from './runs-jobs.js';

/** A record of any release in today's form. Records of running tasks stay on disk as they are, so each start needs it. */
export function migrateRecord(record: CheckpointRecord): CheckpointRecord {
  switch (record.type) {
    case 'FRAMEWORK':
      return { ...record, frameworkInfo: withRunsJobs(record.frameworkInfo, record.frameworkInfo.name) };
    case 'UPDATE':
      return { ...record, update: { ...record.update, status: withEndFields(record.update.status) } };
    default:
      return record;
  }
}
