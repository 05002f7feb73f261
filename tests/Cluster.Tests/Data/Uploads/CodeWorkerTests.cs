using Cluster.Messaging.Hosting;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Storage;
using Cluster.Silo.Streams.Hosting;
using Cluster.Tests.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Data.Uploads;

[Collection(nameof(StreamSilos))]
public sealed class CodeWorkerTests(StreamSilos silos)
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 2)]
    [InlineData(16, 5)]
    public void Killer_AmongOtherWork_IsTheOnlyOneBlamed_AfterFewCrashes(int count, int expectedCrashes)
    {
        var works = Enumerable.Range(0, count).Select(number => CodeWork.Job($"{number}", "build")).ToList();
        foreach (var killer in works)
        {
            var (suspects, crashes) = (new Suspects(TimeProvider.System), 1);
            while (!suspects.Crashed(works.FindAll(work => suspects.GroupOf(work) == suspects.GroupOf(killer))))
                crashes++;

            Assert.Equal(expectedCrashes, crashes);
            Assert.Equal(killer, Assert.Single(works, work => suspects.GroupOf(work) == suspects.GroupOf(killer)));
        }
    }

    [Fact]
    public void Suspect_ThatIsNotUsedAnyMore_SharesAWorkerAgain()
    {
        var time = new FakeTimeProvider();
        var (suspects, ended, running) = (new Suspects(time), CodeWork.Job("ended", "build"), CodeWork.Job("running", "build"));
        suspects.Crashed([ended, running]);

        time.Advance(TimeSpan.FromHours(1));
        suspects.Sweep(new HashSet<CodeWork> { running });

        Assert.Equal(suspects.GroupOf(CodeWork.Job("new", "build")), suspects.GroupOf(ended));
        Assert.NotEqual(suspects.GroupOf(ended), suspects.GroupOf(running));
    }

    [Fact]
    public async Task StreamMessages_OverALink_AreAnswered()
    {
        var hosts = silos.Silos[0].Services.GetRequiredService<SiloCalls<IStreamHost>>();
        var links = silos.Client.Locks.Session.Links!;
        var link = await links.OpenAsync(hosts.At(hosts.Active[0]).OfferAsync);

        var answer = await links.AskAsync(link!, LinkKind.StreamMessages, new StreamDelivery("unknown", []), TimeSpan.FromMinutes(1));

        Assert.Empty(links.Decode<Dictionary<int, long>>(Assert.IsType<byte[]>(answer)));
    }

    [Fact]
    public async Task Storage_ForAClientThatIsNoWorker_IsRefused()
    {
        var gates = ActivatorUtilities.CreateInstance<SiloCalls<IWorkerGate>>(silos.Silos[0].Services);
        var gate = silos.Client.Grains.GetGrain<IWorkerGate>(gates.At(gates.Active[0]).GetGrainId());

        await Assert.ThrowsAsync<AccessDeniedException>(() => gate.StoreAsync(
            Guid.NewGuid(), StorageAction.Read, "tables", GrainId.Create("tablecatalog", "main"), new GrainState<StoredDocument>(new())));
    }
}
