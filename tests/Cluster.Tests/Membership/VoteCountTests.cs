using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Membership;

/// <summary>Each letter is a silo's state: Voting, New disk, Full disk, Behind, Earlier release, earlier release in Doubt.</summary>
public sealed class VoteCountTests
{
    private static readonly ReplicaConfiguration Active = new(5, [new("silo-0", 1), new("silo-1", 1), new("silo-2", 1)], true, 0, []);

    [Theory]
    [InlineData("VV", true, false)]
    [InlineData("VVN", true, false)]
    [InlineData("V", false, false)]
    [InlineData("VD", false, false)]
    [InlineData("VFF", false, false)]
    [InlineData("VBN", false, false)]
    [InlineData("VN", false, true)]
    [InlineData("VNN", false, true)]
    public void Shard_CountsOnlyVoters_AndNeedsRecoveryOnlyWithoutAQuorumOfDisks(string silos, bool hasQuorum, bool namesRecovery)
    {
        var votes = new VoteCount([Active], [.. silos.Select(Of)]);

        Assert.Equal(hasQuorum, votes.HasQuorum(0));
        Assert.Equal(namesRecovery, votes.Explain([0]).Contains("cluster recover", StringComparison.Ordinal));
    }

    [Fact]
    public void Shard_WhoseConfigurationIsNotActive_HasNoQuorum()
    {
        var votes = new VoteCount([Active with { IsActive = false }], [.. "VVV".Select(Of)]);

        Assert.False(votes.HasQuorum(0));
        Assert.Contains("not active yet", votes.Explain([0]), StringComparison.Ordinal);
    }

    [Fact]
    public void Silo_IsSettled_OnlyIfItVotes_AndNeedsNoSweep()
    {
        Assert.Equal("V", string.Concat("VNFBD".Where(kind => IsSettled(Of(kind, 0) with { ShardsToSweep = [] }))));
        Assert.False(IsSettled(Of('V', 0) with { ShardsToSweep = [0] }));
        Assert.False(IsSettled(Of('V', 1) with { ShardsToSweep = [] }));

        static bool IsSettled(ReplicaHostStatus answer) => new VoteCount([Active], [answer]).IsSettled("silo-0");
    }

    private static ReplicaHostStatus Of(char kind, int number) => new(
        $"silo-{number}",
        kind == 'N' ? 2UL : 1UL,
        0,
        null,
        false,
        [5],
        [5],
        Outdated: [kind == 'D' ? 5 : 0],
        Voting: [kind switch { 'F' => 0, 'B' => 4, _ => 5 }]);
}
