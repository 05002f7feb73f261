using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

public sealed class PageFetcherTests
{
    private const int Registers = 1000;

    private readonly ProtocolHarness _harness = new();
    private readonly HashSet<string> _down = [];
    private readonly List<string> _calls = [];
    private readonly StateTransfer _transfer;
    private readonly PageFetcher _pages;

    public PageFetcherTests()
    {
        var value = new Versioned(new Carstamp(0, 0, 1), default, StoredValue.Wrap(new byte[1000], null));
        foreach (var member in _harness.Configuration.Members)
        {
            for (var number = 0; number < Registers; number++)
                _harness[member.Name].Handle(new StoreRequest(1, $"r{number}", value));
        }

        _transfer = new StateTransfer(_harness.Configuration.Next(_harness.Configuration.Members));
        _pages = new PageFetcher(_transfer, (source, request) =>
        {
            _calls.Add(source);
            return Task.FromResult(_down.Contains(source) ? null : _harness[source].Fetch(request).Response);
        });
    }

    [Fact]
    public async Task UnresponsiveSource_BesideAQuorum_IsCalledOnce()
    {
        _down.Add("silo-3");

        await FinishAsync();

        Assert.InRange(_calls.Count(source => source == "silo-1"), 10, 30);
        Assert.Single(_calls, source => source == "silo-3");
    }

    [Fact]
    public async Task UnresponsiveSource_ThatTheQuorumNeeds_IsCalledAgainWithoutAStall()
    {
        _down.UnionWith(["silo-2", "silo-3"]);
        Assert.True(await _pages.NextAsync());
        _down.Remove("silo-2");

        await FinishAsync();
    }

    [Fact]
    public async Task Next_WithoutAnyResponse_CallsEachSourceOnce_AndReportsAStall()
    {
        _down.UnionWith(["silo-1", "silo-2", "silo-3"]);

        Assert.False(await _pages.NextAsync());

        Assert.Equal(_down.Order(), _calls.Order());
    }

    private async Task FinishAsync()
    {
        while (!_transfer.IsComplete)
            Assert.True(await _pages.NextAsync());
        Assert.Equal(Registers, _transfer.Merged.Registers.Count);
    }
}
