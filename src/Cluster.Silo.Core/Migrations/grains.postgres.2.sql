-- Format 2: rows name their owner (see GrainRows).
ALTER TABLE OrleansStorage ADD COLUMN Owner text NULL;

-- A hash of the owner, since PostgreSQL limits the length of what an index keeps.
CREATE UNIQUE INDEX OrleansStorage_Owner ON OrleansStorage
(
    GrainIdHash, GrainTypeHash, hashtextextended(Owner, 0), GrainTypeString, ServiceId
)
WHERE Owner <> '';

-- Format 1 cleared the records of forgotten jobs and kept the rows.
DELETE FROM OrleansStorage WHERE GrainTypeString IN ('job', 'job-progress') AND PayloadBinary IS NULL;
