using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Storage;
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
    public async Task Storage_ForAClientThatIsNoWorker_IsRefused()
    {
        var gates = ActivatorUtilities.CreateInstance<SiloCalls<IWorkerGate>>(silos.Silos[0].Services);
        var gate = silos.Client.Grains.GetGrain<IWorkerGate>(gates.At(gates.Active[0]).GetGrainId());

        await Assert.ThrowsAsync<AccessDeniedException>(() => gate.StoreAsync(
            Guid.NewGuid(), StorageAction.Read, "tables", GrainId.Create("tablecatalog", "main"), new GrainState<StoredDocument>(new())));
    }
}
