using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Watching;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Watching;

namespace Cluster.Tests.Registers;

/// <summary>Watches of a prefix over three silos.</summary>
[Collection(SharedRegisters.Name)]
public sealed class PrefixWatchTests(RegisterCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    [Theory]
    [InlineData(RegisterDurability.Durable)]
    [InlineData(RegisterDurability.Replicated)]
    public async Task Watch_OfAPrefix_ListsAndThenReportsEachChange(RegisterDurability durability)
    {
        Register<int> Get(string name) => Registers.Get<int>(name, durability);
        await Get("prefix/a").WriteAsync(1, cancellationToken: Token);
        await Get("prefix/gone").WriteAsync(1, cancellationToken: Token);
        await Get("prefix/gone").DeleteAsync(cancellationToken: Token);
        await using var watch = cluster.Other.Registers.WatchPrefixAsync<int>("prefix/", durability, Token).GetAsyncEnumerator(Token);
        Assert.Equal(("Written prefix/a 1", "Listed  0"), (await NextAsync(watch), await NextAsync(watch)));

        await Get("prefixed").WriteAsync(9, cancellationToken: Token);
        var created = await Get("prefix/b").WriteAsync(2, cancellationToken: Token);
        Assert.Equal(("Written prefix/b 2", created.Version), (await NextAsync(watch), watch.Current.Version));
        await Get("prefix/a").WriteAsync(1, cancellationToken: Token);
        Assert.Equal("Written prefix/a 1", await NextAsync(watch));
        await Get("prefix/a").DeleteAsync(cancellationToken: Token);
        Assert.Equal("Deleted prefix/a 0", await NextAsync(watch));

        // No read triggers the expiry. On a slow machine, the register expires before the watcher sees its value.
        await Get("prefix/b").WriteAsync(3, timeToLive: TimeSpan.FromMilliseconds(300), cancellationToken: Token);
        var next = await NextAsync(watch);
        Assert.Equal("Deleted prefix/b 0", next == "Written prefix/b 3" ? await NextAsync(watch) : next);
    }

    [Fact]
    public async Task Watch_OfManyRegistersThatChange_ListsThemAll_AndEndsWithTheirLastValues()
    {
        Task WriteAsync(int value) => Registers.WriteManyAsync(
            Enumerable.Range(0, 1200).ToDictionary(number => $"crowd/{number}", _ => value), cancellationToken: Token);
        await WriteAsync(1);
        var writing = Task.Run(async () =>
        {
            await WriteAsync(2);
            await WriteAsync(3);
        }, Token);
        var (view, isListed) = (new Dictionary<string, PrefixEvent<int>>(), false);

        await foreach (var change in cluster.Other.Registers.WatchPrefixAsync<int>("crowd/", cancellationToken: Token))
        {
            if (change.Kind == PrefixEventKind.Listed)
            {
                Assert.Equal((1200, false), (view.Count, isListed));
                isListed = true;
            }
            else
            {
                Assert.True(change.Value > (view.GetValueOrDefault(change.Name)?.Value ?? 0), $"{change} is not newer.");
                view[change.Name] = change;
            }

            if (isListed && view.Values.All(last => last.Value == 3))
                break;
        }

        await writing;
    }

    [Fact]
    public async Task Watches_ThatStartTogether_AreAllListed_ThoughTheirCallersPause()
    {
        var numbers = Enumerable.Range(0, 3 * PrefixListings.MaxRunning).ToList();
        await Registers.WriteManyAsync(numbers.ToDictionary(number => $"fleet/{number}/a"), cancellationToken: Token);
        var watches = numbers.ConvertAll(
            number => Registers.WatchPrefixAsync<int>($"fleet/{number}/", cancellationToken: Token).GetAsyncEnumerator(Token));

        Assert.Equal(numbers.Select(number => $"Written fleet/{number}/a {number}"), await Task.WhenAll(watches.Select(NextAsync)));
        Assert.All(await Task.WhenAll(watches.Select(NextAsync)), next => Assert.Equal("Listed  0", next));
        await Task.WhenAll(watches.Select(watch => watch.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Listing_BeyondTheLimit_WaitsItsTurn_UnlessNoWatchIsAnswered()
    {
        var (listings, held) = (new PrefixListings(), new TaskCompletionSource<int>());
        var running = Enumerable.Range(0, PrefixListings.MaxRunning)
            .Select(_ => listings.RunAsync(() => held.Task, Timeout.InfiniteTimeSpan, Token)).ToList();
        var queued = listings.RunAsync(() => Task.FromResult(1), Timeout.InfiniteTimeSpan, Token);

        Assert.Equal(2, await listings.RunAsync(() => Task.FromResult(2), TimeSpan.Zero, Token));
        Assert.False(queued.IsCompleted);
        held.SetCanceled(Token);
        Assert.Equal(1, await queued);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running));
    }

    [Fact]
    public async Task Watch_OfATransactionsWrite_ReportsIt()
    {
        await using var watch = Registers.WatchPrefixAsync<int>("transacted/", cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal("Listed  0", await NextAsync(watch));

        await cluster.Client.Transactions.RunAsync(
            transaction =>
            {
                transaction.Write(Registers.Get<int>("transacted/a"), 7);
                return Task.CompletedTask;
            },
            cancellationToken: Token);

        Assert.Equal("Written transacted/a 7", await NextAsync(watch));
    }

    [Fact]
    public async Task Watch_AbovePlatformRegisters_LeavesThemOut()
    {
        await Registers.GetReserved<int>("$fences/hidden-1").WriteAsync(1, cancellationToken: Token);
        await using var watch = Registers.WatchPrefixAsync<int>("$fence", cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal("Listed  0", await NextAsync(watch));

        await Registers.GetReserved<int>("$fences/hidden-2").WriteAsync(1, cancellationToken: Token);
        await Registers.Get<int>("$fenced").WriteAsync(2, cancellationToken: Token);

        Assert.Equal("Written $fenced 2", await NextAsync(watch));
        Assert.Throws<ArgumentException>(() => Registers.WatchPrefixAsync<int>("$fences/", cancellationToken: Token));
        Assert.Throws<ArgumentException>(() => Registers.WatchPrefixAsync<int>(new string('x', 513), cancellationToken: Token));
    }

    [Fact]
    public async Task Watch_OfAValueOfAnotherType_NamesTheRegister()
    {
        await Registers.Get<string>("mixed/text").WriteAsync("x", cancellationToken: Token);
        await using var watch = Registers.WatchPrefixAsync<int>("mixed/", cancellationToken: Token).GetAsyncEnumerator(Token);

        var failure = await Assert.ThrowsAsync<RegisterTypeException>(() => NextAsync(watch));
        Assert.Contains("'mixed/text'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Feed_AfterTheListing_LooksOnlyAtWhatChanged()
    {
        var (listings, peeks) = (0, new List<string>());
        var feed = new PrefixFeed(Guid.NewGuid(), _ => listings++ == 0 ? ["a", "b"] : [], name =>
        {
            peeks.Add(name);
            return RegisterState.Initial;
        });
        var epochs = Enumerable.Repeat(1L, RegisterShards.Durable).ToArray();
        var cursor = feed.Answer(new PrefixQuestion("", default, null, []), epochs, [], default).Cursor;
        var news = feed.WhenChanged(cursor, epochs);
        Assert.False(news.IsCompleted);

        for (var write = 0; write < 100_000; write++)
            feed.Touch("b");
        feed.Answer(new PrefixQuestion("", default, cursor, []), epochs, [], default);

        Assert.True(news.IsCompleted);
        Assert.Equal(RegisterShards.Durable, listings);
        Assert.Equal(["a", "b", "b"], peeks);
        Assert.Equal((true, false), (feed.Age(), feed.Age()));
    }

    [Theory]
    [InlineData(new[] { "open 3600", "read", "open 10" }, 10)]
    [InlineData(new[] { "open 3600", "read", "decided 10" }, 10)]
    [InlineData(new[] { "open 10", "open 3600", "read" }, 10)]
    [InlineData(new[] { "decided 10", "read", "open 3600", "open never" }, 10)]
    [InlineData(new[] { "open 10", "read", "decided never" }, null)]
    public void Follower_HintedAtCompetingProposalsOfOneVersion_ReadsWhenTheChosenOneExpires(string[] events, int? seconds)
    {
        var (follower, version) = (new PrefixFollower("", default), new RegisterVersion(0, 0, 1));
        var cursor = new PrefixCursor(default, 0, new long[RegisterShards.Durable]);
        foreach (var words in events.Select(text => text.Split(' ')))
        {
            if (words is [var state, var time])
            {
                TimeSpan? lasts = int.TryParse(time, out var number) ? TimeSpan.FromSeconds(number) : null;
                var hint = new PrefixHint("a", version, HasValue: true, IsOpen: state == "open", lasts);
                follower.Receive("silo", new PrefixNews(cursor, [], [], [hint]), default);
            }
            else
            {
                Assert.True(follower.Read(Assert.Single(follower.Take(1, default)), version, [1]));
            }
        }

        Assert.Equal(seconds, (int?)follower.NextRead?.TotalSeconds);
    }

    internal static async Task<string> NextAsync<T>(IAsyncEnumerator<PrefixEvent<T>> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        return $"{watch.Current.Kind} {watch.Current.Name} {watch.Current.Value}";
    }
}
