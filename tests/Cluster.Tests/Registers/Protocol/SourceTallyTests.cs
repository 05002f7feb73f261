using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

public sealed class SourceTallyTests
{
    /// <summary>
    /// Each letter is a source's state: Whole, Restarted, Cut or Lost. Upper case means that it sent all pages, lower case that it has
    /// none. A silent source is "-", or "g" if it was given up.
    /// </summary>
    [Theory]
    [InlineData("WW-", true, true)]
    [InlineData("WR-", false, true)]
    [InlineData("RR-", false, true)]
    [InlineData("WC-", false, false)]
    [InlineData("WL-", false, false)]
    [InlineData("Wr-", false, true)]
    [InlineData("Rw-", false, true)]
    [InlineData("Wc-", false, false)]
    [InlineData("Wl-", false, false)]
    [InlineData("Cr-", false, false)]
    [InlineData("rr-", false, false)]
    [InlineData("Wr---", false, false)]
    [InlineData("CCC", true, true)]
    [InlineData("RLR", true, true)]
    [InlineData("WCl", true, true)]
    [InlineData("WLl", false, false)]
    [InlineData("WLL", false, false)]
    [InlineData("CCg", false, true)]
    [InlineData("WLg", false, false)]
    [InlineData("Wgg", false, false)]
    [InlineData("Rl", true, true)]
    [InlineData("C", true, true)]
    [InlineData("L", false, false)]
    [InlineData("r", false, false)]
    [InlineData("RRRC-", false, true)]
    [InlineData("WWWLL", true, true)]
    [InlineData("WWL--", false, false)]
    public void Tally_IsEnough_OnlyIfNoQuorumCanHaveLostAWrite(string sources, bool atOnce, bool afterWaiting)
    {
        var members = sources.Select((_, number) => new ReplicaMember($"silo-{number}", 1)).ToList();
        var tally = new SourceTally(members);
        foreach (var (member, letter) in members.Zip(sources).Where(source => source.Second is not ('-' or 'g')))
        {
            var evidence = Enum.GetValues<Evidence>().Single(known => known.ToString()[0] == char.ToUpperInvariant(letter));
            var response = char.IsLower(letter) ? new(FetchAnswer.Incomplete, evidence) : Page(evidence, isLast: true);
            tally.Count(member.Name, response);
        }

        Assert.Equal(atOnce, tally.IsEnough);
        tally.StopWaiting(members.Where((_, number) => sources[number] == 'g').Select(member => member.Name));
        Assert.Equal(afterWaiting, tally.IsEnough);
    }

    [Fact]
    public void Source_ThatCaughtUpBetweenTwoPages_StaysInDoubt()
    {
        var tally = new SourceTally([new ReplicaMember("silo-1", 1)]);
        tally.Count("silo-1", Page(Evidence.Lost, isLast: false));
        tally.Count("silo-1", Page(Evidence.Whole, isLast: true));

        Assert.False(tally.IsEnough);
    }

    private static FetchResponse Page(Evidence evidence, bool isLast) => new(FetchAnswer.Page, evidence, isLast);
}
