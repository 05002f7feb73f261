using System.Net;
using Cluster.Silo.Membership;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

/// <summary>
/// Each letter is a peer's state: Answers, Early (last answered before the suspect fell silent), Joins, Silent, Unreachable, Refuses. The
/// first peer is the suspect.
/// </summary>
public sealed class PeerViewTests
{
    [Theory]
    [InlineData("U", true)]
    [InlineData("UA", true)]
    [InlineData("SA", true)]
    [InlineData("UU", false)]
    [InlineData("SS", false)]
    [InlineData("UE", false)]
    [InlineData("AA", false)]
    [InlineData("UR", true)]
    [InlineData("UUJ", true)]
    [InlineData("UUA", true)]
    [InlineData("UUUA", false)]
    [InlineData("UEEA", false)]
    [InlineData("UUAA", true)]
    public void Suspect_IsOutnumbered_OnlyByAsManyAsMayBeAliveOnItsSide(string peers, bool isOutnumbered)
    {
        var view = View(peers);

        Assert.Equal(isOutnumbered, view.Outnumbers(view.Peers[0]));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("UA", false)]
    [InlineData("UU", true)]
    [InlineData("SS", false)]
    [InlineData("RR", false)]
    [InlineData("UUAA", false)]
    [InlineData("UUUA", true)]
    public void Silo_IsCutOff_OnlyByTheNetwork(string peers, bool isCutOff) => Assert.Equal(isCutOff, View(peers).IsCutOff);

    [Fact]
    public void Peer_WhoseNameALaterSiloHas_HasEnded()
    {
        Peer[] peers = [Of('U', 1), Of('J', 2) with { Name = "peer-1" }, Of('U', 3) with { Name = "local" }, Of('U', 4)];

        var view = new PeerView("local", peers);

        Assert.Equal([true, false, true, false], peers.Select(view.HasEnded));
        Assert.Equal(["peer-4"], view.Unreachable);
    }

    [Fact]
    public void Peer_ThatJoinedAfterACut_IsNotJudgedByThePingsThatItMissed()
    {
        var joined = (Of('U', 1) with { IsActive = false }).Activate();
        var lost = Of('U', 1).Activate();

        Assert.False(new PeerView("local", [joined, Of('A', 2)]).Outnumbers(joined));
        Assert.True(new PeerView("local", [lost, Of('A', 2)]).Outnumbers(lost));
    }

    private static PeerView View(string peers) => new("local", [.. peers.Select(Of)]);

    private static Peer Of(char kind, int number) =>
        new($"peer-{number}", SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 1 + number), 1 + number), IsActive: kind != 'J')
        {
            Ping = kind switch
            {
                'S' => PingResult.Silent,
                'U' => PingResult.Unreachable,
                'R' => PingResult.Refuses,
                _ => PingResult.Answers,
            },
            LastSeenAt = kind is 'A' or 'J' ? 3 : 1,
            LateSince = kind is 'S' or 'U' or 'R' ? 2 : null,
        };
}
