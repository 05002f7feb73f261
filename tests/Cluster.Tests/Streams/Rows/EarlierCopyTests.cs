using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Streams.Rows;

/// <summary>The copies that release 0.5.0 had stopped continue without a person.</summary>
[Collection(nameof(StreamSilos))]
public sealed class EarlierCopyTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongFact]
    public async Task StoppedAtAMigration_TakesASnapshot_AndOneWithoutItsSourceKeepsItsRows()
    {
        await ExecuteAsync("CREATE SCHEMA former; CREATE TABLE former.rekeyed (id int PRIMARY KEY); "
            + "CREATE TABLE former.misfit (id int PRIMARY KEY)");
        var events = NewEvents(new([]) { Schemas = ["former"] });
        var loss = $"former.gone no longer exists. To take it out of the stream, run ALTER STREAM {Name} REMOVE gone.";
        await using var connection = await OpenAsync();
        events.Add(Found("rekeyed").Stopped("The key of former.rekeyed was (n), and is now (id)."));
        events.Add(Found("gone").Waiting(loss) with { IsUnfit = true });

        // A copy that has stopped under this release still needs a person.
        var budget = default(SnapshotBudget).Spend(0, DateTimeOffset.UnixEpoch);
        var id = uint.Parse((await QueryAsync("SELECT 'former.misfit'::regclass::oid::text")).Single(), provider: null);
        events.Add(Found("misfit").Stopped("A row does not fit.") with { HasStoppedAtValue = true, Budget = budget, Id = id });
        var catalog = new MirrorCatalog(events, TimeProvider.System);

        catalog.FollowPlan();
        Assert.True(events.Tables[0] is { NeedsSnapshot: true, Problem: null });
        await catalog.RefreshAsync(connection, Token);

        Assert.Equal([CopyPhase.Waiting, CopyPhase.Waiting, CopyPhase.Stopped], events.Tables.Select(copy => copy.Phase));

        static MirroredTable Found(string name) =>
            new(name, [$"former.{name}"], CopyPhase.Following) { IsFound = true, WasComplete = true };
    }

    [LongFact]
    public async Task StoppedByAComparison_TakesASnapshot()
    {
        await ExecuteAsync("CREATE TABLE compared (id int PRIMARY KEY)");
        await using var connection = await OpenAsync();
        var shape = SourceShape.Of(await ReplicatedTable.FindAsync(connection, "compared", null, RowIdentity.Key, Token), null, null);
        var (services, events, time) = (Silos.Silos[0].Services, NewEvents(new(["compared"])), new FakeTimeProvider());
        await using var sink = ActivatorUtilities.CreateInstance<MirrorSink>(services, events.Plan.Output, new StreamOutput(Name, 0));
        events.Add(new("compared", ["compared"], CopyPhase.Following) { Shape = shape });
        events.Clear(0, events.Tables[0]);

        // A comparison of 0.5.0 has no ID, and its feed never learned the result.
        events.Compare(0, new([1], "1", "The column id of compared was altered. The source now has other values than the copy."));
        events.Set(0, events.Tables[0] with { Comparison = null });
        await sink.PublishAsync(1, events.TakeBatch(null).Changes, Token);
        Assert.Single(sink.Problems);
        var verdicts = ActivatorUtilities.CreateInstance<CopyVerdicts>(services, time);
        time.Advance(TimeSpan.FromSeconds(1));

        await verdicts.FollowAsync(events, Token);
        await sink.PublishAsync(2, events.TakeBatch(null).Changes, Token);

        Assert.True(events.Tables[0].NeedsSnapshot);
        Assert.Empty(sink.Problems);
    }

    private MirrorEvents NewEvents(MirrorOutput output)
    {
        var tables = Array.ConvertAll(output.Tables, name => new DatabaseTable(name, [], null));
        return new(new(new StreamPlan(Name, "", null), new("shop", tables), output, false), new LogPosition());
    }
}
