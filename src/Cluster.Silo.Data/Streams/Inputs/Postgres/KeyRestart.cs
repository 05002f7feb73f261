using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>Finds out whether the rows up to a position are still those that were read.</summary>
/// <param name="Position">The position to resume from.</param>
/// <param name="IsInDoubt">Whether the rows up to <paramref name="Position"/> may be either new or rewritten.</param>
internal readonly record struct KeyRestart(RowPosition Position, bool IsInDoubt = false)
{
    public static async Task<KeyRestart> CheckAsync(
        NpgsqlConnection connection, PostgresTable table, PostgresColumn key, TableState now, RowPosition at,
        CancellationToken cancellationToken)
    {
        var before = at.Mark ?? now.Mark;
        var isSameShape = before.Shape == now.Mark.Shape;
        var hasNewFiles = isSameShape && before.Files != now.Mark.Files;
        var hasNewSequence = before.Sequence != now.Mark.Sequence;
        var isSetBack = hasNewSequence || now.LastKey < at.Key;
        var same = new KeyRestart(at with { Mark = now.Mark with { Writer = before.Writer } });
        var isUndisturbed = at.Mark is not null && !isSetBack && !hasNewFiles;
        if (at.Key == long.MinValue || isUndisturbed)
            return same;

        // A row is old if its writer is no younger than the mark's. VACUUM FULL keeps the writers; TRUNCATE leaves no old row.
        var read = $"FROM {table.Quoted} t WHERE t.{key.Quoted} <= $1";
        const string isOld = "age(t.xmin) >= age($2::text::xid)";
        object[] values = [at.Key, (long)before.Writer];
        var findLast = $"SELECT t.{key.Quoted}::bigint, t.xmin, {isOld} {read} ORDER BY t.{key.Quoted} DESC, 3 LIMIT 1";
        if (await connection.QueryAsync(findLast, values, cancellationToken) is not [[long lastKey, uint writer, bool isLastOld]])
        {
            // A table that is empty for another reason may be waiting for its old rows, as in a restore. The old mark will show that.
            return new(isSetBack && isSameShape ? RowPosition.Start with { Mark = now.Mark } : at with { Mark = before });
        }

        var last = new RowPosition(lastKey, 0, now.Mark with { Writer = writer });
        var isRestarted = hasNewFiles && hasNewSequence;
        var keepsOldRows = isLastOld && isSameShape && !isRestarted;
        var isFirstMark = at.Mark is null && !isSetBack;
        if (writer == before.Writer || keepsOldRows || isFirstMark)
        {
            // No row lies between the two keys, so going back repeats none.
            return new(isSetBack && lastKey < at.Key ? last : at with { Mark = last.Mark });
        }

        var isTruncated = hasNewFiles
            && await connection.FindAsync($"SELECT true {read} AND {isOld} LIMIT 1", values, cancellationToken) is null;
        return isTruncated && isRestarted ? new(RowPosition.Start with { Mark = now.Mark })
            : isTruncated || isSetBack ? new(last, IsInDoubt: true)
            : same;
    }
}
