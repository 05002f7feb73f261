using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class TableOutputTests(TableSilos silos) : TableTest
{
    [Fact]
    public async Task Publish_TwoDriversRace_HasEachEpochOnceInFewFiles()
    {
        await using var first = Open(TimeProvider.System);
        await using var second = Open(TimeProvider.System);
        Assert.Equal(0, await first.LastPublishedAsync(Token));

        for (var epoch = 1; epoch <= 10; epoch++)
        {
            Visit[] items = [new(epoch), new(epoch, null)];
            await Task.WhenAll(first.PublishAsync(epoch, items, Token).AsTask(), second.PublishAsync(epoch, items, Token).AsTask());
        }

        await second.PublishAsync(3, [new(3)], Token);

        Assert.Equal(10, await second.LastPublishedAsync(Token));
        var table = await Eventually.GivesAsync(() => silos.ReadAsync(Name), table => table.Files.Count <= 2);
        Assert.Equal(20, table.Rows);
        Assert.Empty(table.State.Tombstones);
    }

    [Fact]
    public async Task Publish_AWeekLater_VacuumsTheTable()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var sink = Open(time);
        await sink.PublishAsync(1, [new(1)], Token);
        var abandoned = await silos.PrepareAsync(Name, WriteMode.Append, [new Visit(2)]);
        var path = $"{silos.UrlOf(Name)}/{abandoned.Files[0].Path}";
        File.SetLastWriteTimeUtc(path, DateTime.UtcNow.AddDays(-8));

        time.Advance(TimeSpan.FromDays(8));
        await sink.PublishAsync(2, [new(2)], Token);

        await Eventually.TrueAsync(() => !File.Exists(path), "the abandoned file is deleted");
    }

    [Fact]
    public async Task Publish_ToATableWithALocation_DeletesOnlyExpiredFilesOfStreams()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var owner = TableSilos.NewId();
        await silos.WriteAsync<Visit>(owner, WriteMode.Create, [], "Shop");
        await silos.PrepareAsync(owner, WriteMode.Append, [new Visit(0)]);
        await silos.Catalog.AttachAsync(Name, TableWrites.ManagedRoot + owner, replace: false, Name, Token);
        await using var sink = Open(time);
        await sink.PublishAsync(1, [new(1)], Token);
        await sink.PublishAsync(2, [new(2)], Token);
        var merged = (await silos.ReadAsync(Name)).Files.Select(file => $"{silos.UrlOf(owner)}/{file.Path}").ToList();
        await silos.Get<TableMaintenance>().CompactAsync(Name, DataFileWriter.MergeAsync, Token);
        var files = Directory.GetFiles(silos.UrlOf(owner), "*", SearchOption.AllDirectories);
        Array.ForEach(files, file => File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddDays(-8)));
        File.SetLastWriteTimeUtc(merged[1], DateTime.UtcNow.AddDays(-6));

        time.Advance(TimeSpan.FromMinutes(10));
        await sink.PublishAsync(3, [new(3)], Token);

        await Eventually.TrueAsync(() => !File.Exists(merged[0]), "the expired file is deleted");
        Assert.Single(files, file => !File.Exists(file));
    }

    [LongFact]
    public async Task Stream_RowThatTheTableCannotHold_BecomesADeadLetter()
    {
        var events = silos.Client.Streams.From(new PushedEvents<Visit>());
        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => events.To(new TableOutput<Visit>(Name, ["Day"])).StartAsync(Name, Token));
        var stream = await events.To(new TableOutput<Visit>(Name, ["Shop"]))
            .WithDeadLetters(new TableOutput<DeadLetter>($"{Name}_dead")).StartAsync(Name, Token);

        await stream.PushAsync<Visit>([new(1), new(2, ""), new(3)], cancellationToken: Token);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status is { Events: 3, SetAside: 1 });
        await stream.StopAsync(Token);

        Assert.Contains("no column 'Day'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await silos.ReadAsync(Name)).Rows);
        Assert.Equal(1, (await silos.ReadAsync($"{Name}_dead")).Rows);
    }

    [LongFact]
    public async Task Start_WithoutARuleForTheTable_IsDenied()
    {
        using var store = new TemporaryFolder();
        using var certificates = new TestCertificates();
        await using var guarded = new EmbeddedCluster();
        await guarded.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = store.Path,
            ["Cluster:Access:billing"] = "streams, files:main/tables/mine/*",
        });
        var events = (await guarded.StartClientAsync(settings: certificates.Issue("billing"))).Streams.From(new PushedEvents<long>());

        await events.To(new TableOutput<long>("mine")).StartAsync("mine", Token);
        var denied = await Assert.ThrowsAsync<AccessDeniedException>(
            () => events.To(new TableOutput<long>("theirs")).StartAsync("theirs", Token));

        Assert.Contains("files:main/tables/theirs/*", denied.Message, StringComparison.Ordinal);
    }

    private TableSink<Visit> Open(TimeProvider time) =>
        silos.Create<TableSink<Visit>>(new TableOutput<Visit>(Name, ["Shop"]), new StreamOutput(Name, 0), time);
}
