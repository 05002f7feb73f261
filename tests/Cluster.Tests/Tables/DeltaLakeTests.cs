using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;

namespace Cluster.Tests.Tables;

/// <summary>The Python packages deltalake and Polars read the tables that Cluster writes, and write tables that it reads.</summary>
[Collection(nameof(TableSilos))]
public sealed class DeltaLakeTests(TableSilos silos) : TableTest
{
    private static readonly DateTime Noon = new(2024, 2, 29, 12, 0, 0, 1, 999, DateTimeKind.Utc);

    private static readonly JsonSerializerOptions Json = new()
    {
        NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    private static readonly Sample[] Samples =
    [
        new(1, "a/b c%20=é:+*..", true, -128, 0.7f, 0.1, 19.99m, new(2024, 2, 29), Noon, Noon),
        new(2, "NULL", false, 127, -0.1f, -1e300, 1234567890123456789.012345m, new(1969, 12, 31), Noon.AddYears(-60), Noon.AddYears(-60)),
        new(3),
        new(4, new string('z', 31) + "😀é", Money: 0.000001m),
        new(5, "\uFFFD", Real: double.NaN),
        new(long.MaxValue, "😀", Ratio: float.PositiveInfinity, Real: 2),
    ];

    [LongestFact]
    public async Task OurTable_EveryTypeAndVersion_IsReadByOthers()
    {
        await Python.SkipWithoutAsync("deltalake");
        await silos.WriteAsync<Sample>(Name, WriteMode.Create, []);
        foreach (var rows in new[] { Samples[..2], Samples[2..3], Samples[3..4], Samples[4..] })
            await silos.WriteAsync(Name, WriteMode.Append, rows);

        await silos.Get<TableMaintenance>().CompactAsync(Name, DataFileWriter.MergeAsync, Token);
        await silos.WriteAsync(Name, WriteMode.Replace, Samples, "Text", "Flag", "Small", "Money", "Day", "Local", "Moment");
        Sample[][] versions = [[], Samples[..2], Samples[..3], Samples[..4], Samples, Samples, Samples];
        await RefereeAsync(silos, "check", versions.Index().ToDictionary());
        Assert.DoesNotContain((await silos.ReadAsync(Name)).Files, file => file.Path.Contains("./", StringComparison.Ordinal));

        await KeepOnlyACheckpointAsync(silos);
        await RefereeAsync(silos, "check", versions.Index().TakeLast(1).ToDictionary());
    }

    [LongestFact]
    public async Task SharedTable_InAFolder_HasEveryRacingCommitOnce()
    {
        await Python.SkipWithoutAsync("deltalake");
        await RaceAsync(silos);
    }

    [LongestFact]
    public async Task SharedTable_OnSeaweedFs_HasEveryRacingCommitOnce()
    {
        await Python.SkipWithoutAsync("deltalake");
        await using var server = await ObjectServer.TryStartAsync();
        Assert.SkipWhen(server is null, ObjectServer.WhyNot());
        await using var remote = new TableSilos { Settings = server.Settings, Count = 1 };
        await remote.InitializeAsync();
        await RaceAsync(remote);
    }

    [LongestFact]
    public async Task TheirTable_EveryVersionAndACheckpointInParts_HasTheirRows()
    {
        await Python.SkipWithoutAsync("deltalake");
        await ReadHistoryAsync(silos);
        await RefereeAsync(silos, "split_checkpoint");

        await silos.WriteAsync(Name, WriteMode.Append, [new Visit(100)]);
        await KeepOnlyACheckpointAsync(silos);

        Assert.Equal(16, (await silos.ReadAsync(Name)).Rows);
        Assert.Equal((await RefereeAsync(silos, "ids")).Deserialize<long[]>(), await IdsAsync(silos));
    }

    [LongestFact]
    public async Task TheirDelete_WhileAStreamAppends_Commits()
    {
        await Python.SkipWithoutAsync("deltalake");
        await RefereeAsync(silos, "create_write_serializable");
        await silos.Catalog.AttachAsync(Name, TableWrites.ManagedRoot + Name, replace: false, Name, Token);
        await using var sink = silos.Create<TableSink<Visit>>(new TableOutput<Visit>(Name), new StreamOutput(Name, 0));
        await sink.PublishAsync(1, [new(3)], Token);

        await RefereeAsync(silos, "delete_from_first_version", "\"Id\" > 1");

        Assert.Equal([1, 3], await IdsAsync(silos));
    }

    [LongTheory]
    [InlineData("Serializable", false)]
    [InlineData("writeSerializable", true)]
    public async Task Change_BesideAnAppend_CommitsOnlyIfTheIsolationLevelAllows(string level, bool commits)
    {
        await Python.SkipWithoutAsync("deltalake");
        await RefereeAsync(silos, "create_with_checkpoint", new Dictionary<string, string> { ["delta.isolationLevel"] = level });
        await silos.Catalog.AttachAsync(Name, TableWrites.ManagedRoot + Name, replace: false, Name, Token);
        var read = await silos.ReadAsync(Name);
        var edit = new TableEdit(Name, read, TableSilos.NewId(), silos.Get<DeltaTables>(), TimeProvider.System);
        edit.Removed.Add(read.Files[0].Path);
        await using var sink = silos.Create<TableSink<Visit>>(new TableOutput<Visit>(Name), new StreamOutput(Name, 0));

        await sink.PublishAsync(1, [new(4)], Token);

        Assert.Equal(commits, await edit.TryCommitAsync("DELETE", _ => true, readsTables: true, Token) is not null);
    }

    private async Task ReadHistoryAsync(TableSilos cluster)
    {
        var versions = (await RefereeAsync(cluster, "history")).Deserialize<string[][]>()!;
        await cluster.Catalog.AttachAsync(Name, TableWrites.ManagedRoot + Name, replace: false, Name, Token);
        Assert.Equal(5, versions.Length);
        foreach (var (version, rows) in versions.Index())
        {
            var query = $"SELECT concat_ws('|', *COLUMNS(*)) FROM {Name} AT (VERSION => {version}) ORDER BY Id";
            Assert.Equal(rows, await cluster.Client.Sql.QueryAsync<string>(SqlQuery.FromText(query), Token));
        }
    }

    /// <summary>deltalake and the silos append to a table that deltalake has created.</summary>
    private async Task RaceAsync(TableSilos cluster)
    {
        await ReadHistoryAsync(cluster);
        var before = await IdsAsync(cluster);
        long[] added = [.. Enumerable.Range(100, 12)];
        var ours = await Task.WhenAll(
            added[6..].Select(id => cluster.PrepareAsync(Name, WriteMode.Append, [new Visit(id, "a/b c%20=é")])));

        var theirs = RefereeAsync(cluster, "append", added[..6]);
        await Eventually.GivesAsync(() => cluster.ReadAsync(Name), table => table.Rows > before.Count || theirs.IsCompleted);
        await Task.WhenAll([theirs, .. ours.Select(cluster.CommitAsync)]);
        await KeepOnlyACheckpointAsync(cluster);

        Assert.Equal(before.Concat(added), await IdsAsync(cluster));
        Assert.Equal(before.Concat(added), (await RefereeAsync(cluster, "ids")).Deserialize<long[]>());
    }

    private Task<IReadOnlyList<long>> IdsAsync(TableSilos cluster) =>
        cluster.Client.Sql.QueryAsync<long>(SqlQuery.FromText($"SELECT Id FROM {Name} ORDER BY Id"), Token);

    private async Task KeepOnlyACheckpointAsync(TableSilos cluster)
    {
        var table = await cluster.ReadAsync(Name);
        await cluster.Get<DeltaTables>().CheckpointAsync(table, Token);
        for (var version = 0; version <= table.Version; version++)
            await table.Store.DeleteAsync($"{table.Log.Root}_delta_log/{version:D20}.json", Token);
    }

    private Task<JsonElement> RefereeAsync(TableSilos cluster, string function, object? argument = null) =>
        RunRefereeAsync(cluster, Name, function, argument);

    internal static async Task<JsonElement> RunRefereeAsync(
        TableSilos cluster, string table, string function, object? argument = null) => await Python.RunAsync(
        await File.ReadAllTextAsync(Path.Combine(Repository.Root, "tests/Cluster.Tests/Tables/delta_referee.py"), Token),
        function, cluster.UrlOf(table), JsonSerializer.Serialize(cluster.Settings), JsonSerializer.Serialize(argument, Json));

    internal sealed record Sample(
        long Id, string? Text = null, bool? Flag = null, sbyte? Small = null, float? Ratio = null, double? Real = null,
        decimal? Money = null, DateOnly? Day = null, DateTime? Local = null, DateTimeOffset? Moment = null);
}
