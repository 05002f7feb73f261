using Cluster.Cli;

namespace Cluster.Tests.Cli;

/// <summary>The CLI rewords client library errors for users who do not know the library's methods and parameters.</summary>
public sealed class TypedWordsTests
{
    public static TheoryData<string, Exception, string> Failures() => new()
    {
        {
            "lock list",
            Thrown(() => ArgumentOutOfRangeException.ThrowIfGreaterThan(20_000, 10_000, "limit")),
            "error: --limit 20000 must be less than or equal to '10000'."
        },
        {
            "lock break a --reason b",
            Thrown(() => ArgumentException.ThrowIfNullOrWhiteSpace(" ", "reason")),
            "error: --reason: The value cannot be"
        },
        { "saga show x", new ArgumentException("'x y' contains a space.", "sagaId"), "error: ID: 'x y' contains a space." },
        {
            "register set a b",
            new ArgumentException("A time to live is positive; this one is 0.", "timeToLive"),
            "error: --ttl: A time to live is positive"
        },
        { "wordcount .", new ArgumentException("Paths must be absolute.", "Paths"), "error: PATH must be absolute." },
        { "jobs", new ArgumentException("The clock is wrong.", "clock"), "error: The clock is wrong." },
        {
            "jobs",
            new ClusterUnreachableException(
                "The last attempt failed with: no gateway in 'SqliteGatewayListProvider'.",
                new InvalidOperationException("no gateway in 'SqliteGatewayListProvider'.")),
            "error: No silo could be reached; nothing was done. See 'cluster status'"
        },
        {
            "saga cancel x --reason b",
            new OutcomeUnknownException(
                "Cluster.Sagas.ISagaGrain.InterveneAsync on saga/x got no answer within its deadline of 00:00:30. "
                + "It may have taken effect, or may yet."),
            "error: 'cluster saga cancel' got no answer within its deadline of 00:00:30. It may have taken effect"
        },
    };

    [Theory]
    [MemberData(nameof(Failures), DisableDiscoveryEnumeration = true)]
    public async Task Failure_OfTheClientLibrary_NamesWhatWasTyped(string line, Exception failure, string expected)
    {
        await using var appHost = await FakeAppHost.StartAsync();

        var run = await CliRun.RunAsync(appHost.Folder, line.Split(' '), (_, _, _) => throw failure);

        Assert.StartsWith(expected, run.Error);
        Assert.DoesNotContain("Parameter", run.Error);
        Assert.DoesNotContain("Grain", run.Error);
        Assert.DoesNotContain("Actual value", run.Error);
    }

    private static ArgumentException Thrown(Action check) => Assert.ThrowsAny<ArgumentException>(check);
}
