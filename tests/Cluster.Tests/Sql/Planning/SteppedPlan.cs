using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Sql;
using Cluster.Sql.Protocol;
using static Cluster.Silo.Sql.Planning.ContinuousPlan;

namespace Cluster.Tests.Sql.Planning;

/// <summary>Runs a plan's steps in the test's DuckDB, with the orders split into random batches.</summary>
internal sealed class SteppedPlan(Orders orders, ContinuousPlan plan, int seed)
{
    private const string State = $"\"{PartsTable}\"";

    private readonly Random _random = new(seed);

    public long StateRows => orders.Number($"SELECT count(*) FROM ({plan.Combine})");

    public long WindowRowCount => orders.Number($"SELECT sum(\"{WindowRows}\") FROM ({plan.Combine})");

    /// <summary>Compares the plan with the batch query before the first epoch and after each one.</summary>
    public void Check(string query)
    {
        foreach (var table in plan.Tables)
        {
            var path = orders.Folder.File($"{Guid.NewGuid():N}.parquet");
            File.WriteAllBytes(path, table.Rows);

            // A worker stores a double as magnitude and sign. None of these tables has a negative double.
            var rows = $"FROM {SqlText.Quoted(path)}";
            var columns = orders.Describe(rows).Select(column =>
                $"\"{column.Name}\"{(column.Type.StartsWith("STRUCT", StringComparison.Ordinal) ? ".amount" : "")} AS \"{column.Name}\"");
            orders.Run($"CREATE OR REPLACE TABLE \"{table.Name}\" AS SELECT {string.Join(", ", columns)} {rows}");
        }

        Assert.Equal(orders.Describe(Orders.Batch(query)), plan.Columns);
        orders.Run($"CREATE OR REPLACE TABLE {State} ({string.Join(", ", plan.PartialColumns.Select(c => $"\"{c.Name}\" {c.Type}"))})");
        var (read, result) = (0, plan.Final ?? $"FROM {State}");
        while (true)
        {
            Assert.Equal(orders.Lines(Orders.Batch(query, read)), orders.Lines(result));
            if (read == Orders.Count)
                break;

            var end = Math.Min(Orders.Count, read + _random.Next(_random.Next(4) == 0 ? 3 : Orders.Count));
            Epoch(read, end);
            read = end;
        }

        CheckClaims(result);
    }

    private void Epoch(int from, int to)
    {
        for (int silo = 0, silos = _random.Next(1, 3); silo < silos; silo++)
        {
            var share = $"id >= {from} AND id < {to} AND id % {silos} = {silo}";
            orders.Run($"CREATE OR REPLACE VIEW \"{SourceTable}\" AS FROM orders WHERE {share}");
            orders.Run($"INSERT INTO {State} FROM ({plan.Partial})");
            if (plan.Combine is not null && _random.Next(3) > 0)
                orders.Run($"CREATE OR REPLACE TABLE {State} AS {plan.Combine}");
        }
    }

    /// <summary>Checks that the key is unique, and that the state's windows and keys can be finalized separately.</summary>
    private void CheckClaims(string result)
    {
        Assert.Equal(plan.PartialColumns, orders.Describe(State));
        if (plan.Key is { } key)
            Assert.Distinct(orders.Lines($"SELECT {string.Concat(key.Select(column => $"\"{column}\", "))} 1 FROM ({result})"));

        // The second is the plan as version 0.3 stored it.
        foreach (var stored in new[] { plan, plan with { Spread = null } }.Where(one => KeyShuffle.HashOf(one) is not null))
        {
            var shares = Enumerable.Range(0, 3).Select(silo => $"(WITH {State} AS (FROM main.{State} "
                + $"WHERE {KeyShuffle.HashOf(stored)} % 3 = {silo}) FROM ({stored.Spread?.Share ?? result}))");
            orders.Run($"CREATE OR REPLACE TABLE shares AS {string.Join(" UNION ALL ", shares)}");
            Assert.Equal(
                orders.Lines(result), orders.Lines($"WITH {State} AS (FROM shares) FROM ({stored.Spread?.Finish ?? "FROM shares"})"));
        }

        var separate = plan.Windows is null ? plan.StateKeys : [WindowEnd];
        if (separate.Count > 0)
        {
            var hash = $"hash({string.Join(", ", separate.Select(column => $"\"{column}\""))})";
            var halves = Enumerable.Range(0, 2)
                .SelectMany(half => orders.Lines($"WITH {State} AS (FROM main.{State} WHERE {hash} % 2 = {half}) FROM ({result})"));
            Assert.Equal(orders.Lines(result), halves.Order(StringComparer.Ordinal));
        }
    }
}
