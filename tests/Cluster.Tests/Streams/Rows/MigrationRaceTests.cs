using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.Streams.Statements;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Migrations that commit between two of a mirror's queries of the catalog.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MigrationRaceTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongFact]
    public async Task Table_ReplacedWhileTheMirrorSearches_HasOneCopy()
    {
        await ExecuteAsync("CREATE SCHEMA racing; CREATE TABLE racing.again (id int PRIMARY KEY)");
        var plan = new MirrorPlan(new StreamPlan(Name, "", null), new("shop", []), new([]) { Schemas = ["racing"] }, false);
        var events = new MirrorEvents(plan, new LogPosition());
        await using var connection = await OpenAsync();
        await using var other = await OpenAsync();
        await using var replace = new NpgsqlCommand("DROP TABLE racing.again; CREATE TABLE racing.again (id int PRIMARY KEY)", other);

        foreach (var clock in (TimeProvider[])[TimeProvider.System, new MigratingClock(replace), TimeProvider.System])
            await new MirrorCatalog(events, clock).RefreshAsync(connection, Token);

        Assert.Equal(["again"], events.Tables.Select(copy => copy.Name));
    }

    /// <summary>Runs a migration each time that it is read.</summary>
    private sealed class MigratingClock(NpgsqlCommand migration) : TimeProvider
    {
        public override long GetTimestamp()
        {
            migration.ExecuteNonQuery();
            return base.GetTimestamp();
        }
    }
}
