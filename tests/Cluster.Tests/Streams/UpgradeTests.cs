using System.Globalization;
using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>
/// Tests upgrading a stream to another pipeline. Duplicated lambdas compile to different methods, which simulates two builds.
/// </summary>
[Collection(nameof(StreamSilos))]
public sealed class UpgradeTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private EventStream<Purchase> Purchases => cluster.Streams.From(new PushedEvents<Purchase>());

    [LongFact]
    public async Task NewBuild_WithPiecesBeforeTheOldOnes_GoesOnWithStatePositionsAndSinks()
    {
        using var folder = new TemporaryFolder();
        var (copy, notes) = (new TextOutput(folder.File("copy.txt")), folder.File("notes.txt"));
        await File.WriteAllTextAsync(notes, "note\n", Ended);
        var stream = await Purchases.GroupBy(sale => sale.Shop)
            .Select(g => new Takings(g.Key, g.Sum(sale => sale.Price)))
            .ToView("upgraded")
            .And(Purchases.Select(sale => sale.Shop).To(copy)).StartAsync("upgraded", Ended);
        await stream.PushAsync([new Purchase("a", 1)], null, Ended);
        await cluster.ShowsAsync("upgraded", new Takings("a", 1));

        var next = cluster.Streams.From(new TextFiles(notes)).CountByKey().Select(count => count.Key)
            .To(new TextOutput(folder.File("new.txt")))
            .And(Purchases.Select(sale => sale.Shop).To(new TextFileOutput(copy.Path)))
            .And(Purchases.Where(p => p.Price > 0).GroupBy(p => p.Shop)
                .Select(shop => new Takings(shop.Key.ToUpperInvariant(), shop.Sum(p => p.Price))).ToView("upgraded"));
        var plan = await next.PlanUpgradeAsync("upgraded", Ended);
        Assert.Equal(["source PushedEvents events", $"sink TextOutput {copy.Path}", "view upgraded"], plan.Kept);
        Assert.Equal(["GroupBy of string"], plan.Changed);
        Assert.Equal((3, 0), (plan.Added.Count, plan.Dropped.Count));

        await next.StartAsync("upgraded", Ended);
        await stream.PushAsync([new Purchase("a", -5), new("a", 2)], null, Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 4);
        await stream.StopAsync(Ended);

        await cluster.ShowsAsync("upgraded", new Takings("A", 3));
        Assert.Equal(
            ("a\na\na\n", "note\n"),
            (await File.ReadAllTextAsync(copy.Path, Ended), await File.ReadAllTextAsync(folder.File("new.txt"), Ended)));
    }

    [LongTheory]
    [InlineData("de-DE", "en-US", "1,5")]
    [InlineData("", "de-DE", "1.5")]
    public async Task Stream_RestartedOrUpgradedUnderAnotherCulture_KeepsItsFirst(string first, string later, string key)
    {
        var name = $"culture_{first.Length}";
        var outputs = Purchases.GroupBy(sale => (sale.Price / 2m).ToString())
            .Select(g => new Takings($"{g.Key} " + 1.5.ToString(), g.Sum(sale => sale.Price))).ToView(name);
        CultureInfo.CurrentCulture = new(first);
        var stream = await outputs.StartAsync(name, Ended);
        CultureInfo.CurrentCulture = new(later);
        StreamOutputs[] builds = [outputs, outputs.And(Purchases.ToView($"{name}_all"))];

        foreach (var (index, build) in builds.Index())
        {
            await stream.StopAsync(Ended);
            await build.StartAsync(name, Ended);
            await stream.PushAsync([new Purchase("a", 3)], null, Ended);
            await cluster.ShowsAsync(name, new Takings($"{key} {key}", 3 * (index + 1)));
        }

        await stream.StopAsync(Ended);
        await cluster.ShowsAsync(name, new Takings($"{key} {key}", 6));
    }

    [LongFact]
    public async Task NewBuild_WithAnotherKeyAggregateOrWindow_DropsStateOnlyOnRequest()
    {
        var stream = await Purchases.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price))).ToView("dropped")
            .StartAsync("dropped", Ended);
        await stream.PushAsync([new Purchase("a", 1)], null, Ended);
        await cluster.ShowsAsync("dropped", new Takings("a", 1));
        EventStream<Takings>[] others =
        [
            Purchases.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price * 2))),
            Purchases.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Max(sale => sale.Price))),
            Purchases.GroupBy(sale => sale.Shop.Trim()).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price))),
            Purchases.WithTime(sale => sale.Time).TumblingWindow(TimeSpan.FromDays(1)).GroupBy(sale => sale.Shop)
                .Select(g => new Takings(g.Key, g.Sum(sale => sale.Price))),
        ];

        foreach (var other in others)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => other.ToView("dropped").StartAsync("dropped", Ended));
            Assert.Contains("would drop: GroupBy of string.", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(StreamState.Running, (await stream.GetStatusAsync(Ended)).State);
        await (await others[0].ToView("dropped").PlanUpgradeAsync("dropped", Ended)).ApplyAsync(Ended);
        await stream.PushAsync([new Purchase("a", 5)], null, Ended);
        await cluster.ShowsAsync("dropped", new Takings("a", 10));
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task NewBuild_WithAnotherCapturedValue_KeepsGroupsWhoseCallsAreChecked()
    {
        var stream = await Scaled(1).ToView("scaled").StartAsync("scaled", Ended);
        await stream.PushAsync([new Purchase("a", 1)], null, Ended);
        await cluster.ShowsAsync("scaled", new Takings("a", 1));

        await Scaled(10).ToView("scaled").StartAsync("scaled", Ended);
        await stream.PushAsync([new Purchase("a", 2)], null, Ended);

        await cluster.ShowsAsync("scaled", new Takings("a", 21));
        await stream.StopAsync(Ended);

        EventStream<Takings> Scaled(int rate) => Purchases.GroupBy(sale => sale.Shop)
            .Select(g => new Takings(g.Key, g.Count() > 0 ? g.Sum(sale => sale.Price * rate) : 0));
    }

    [LongFact]
    public async Task Operators_ThatLookAlike_AreMatchedByTheirInputsOrNotAtAll()
    {
        var stream = await Counts("x").ToView("x").And(Counts("y").ToView("y")).StartAsync("alike", Ended);
        await stream.PushAsync([new Purchase("a", 1)], null, Ended);
        await cluster.ShowsAsync("x", KeyValuePair.Create("xa", 1L));

        await Counts("y").ToView("y").And(Counts("x").ToView("x")).StartAsync("alike", Ended);

        await cluster.ShowsAsync("x", KeyValuePair.Create("xa", 1L));
        Assert.Equal(2, (await Counts("v").ToView("x").And(Counts("w").ToView("y")).PlanUpgradeAsync("alike", Ended)).Dropped.Count);
        await stream.StopAsync(Ended);

        EventStream<KeyValuePair<string, long>> Counts(string prefix) => Purchases.Select(sale => prefix + sale.Shop).CountByKey();
    }

    [LongFact]
    public async Task Stream_ThatWaitsForItsSink_StopsAndPublishesLater()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(Directory.CreateDirectory(folder.File("out")).FullName, "shops.txt");
        var outputs = Purchases.Select(sale => sale.Shop).To(new TextOutput(file));
        var stream = await outputs.StartAsync("stuck", Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Epoch > 0);
        Directory.Move(folder.File("out"), folder.File("away"));
        await stream.PushAsync([new Purchase("a", 1)], null, Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status is { Events: 1, Problem: not null });

        await stream.StopAsync(Ended);
        Directory.Move(folder.File("away"), folder.File("out"));
        await outputs.StartAsync("stuck", Ended);
        await stream.StopAsync(Ended);

        Assert.Equal("a\n", await File.ReadAllTextAsync(file, Ended));
    }
}
