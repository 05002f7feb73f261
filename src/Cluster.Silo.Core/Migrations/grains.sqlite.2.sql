-- Format 2: rows name their owner (see GrainRows).
ALTER TABLE OrleansStorage ADD COLUMN Owner TEXT NULL;

CREATE UNIQUE INDEX OrleansStorage_Owner ON OrleansStorage (GrainIdHash, GrainTypeHash, Owner, GrainTypeString, ServiceId) WHERE Owner <> '';

-- Format 1 cleared the records of forgotten jobs and kept the rows.
DELETE FROM OrleansStorage WHERE GrainTypeString IN ('job', 'job-progress') AND PayloadBinary IS NULL;
