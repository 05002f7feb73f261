using Cluster.Data;
using Orleans.Runtime.Messaging;

namespace Cluster.Tests.Data;

public sealed class JobWatchTests
{
    [Fact]
    public async Task Watch_WhoseCallEndsBeforeTheDeadSiloIsEvicted_AsksAgain()
    {
        var final = new JobStatus("job", "words", JobState.Succeeded, null, default, null, [], null, [], [], null);
        var lost = new OutcomeUnknownException("The call lost its silo.", new ConnectionFailedException("Unable to connect."));
        var answers = new Queue<Task<JobStatus?>>([Task.FromException<JobStatus?>(lost), Task.FromResult<JobStatus?>(final)]);
        var job = new DataJob(ScriptedProxy.Of<IGrainFactory>(() => ScriptedProxy.Of<IJobGrain>(answers.Dequeue)), "job");
        var token = TestContext.Current.CancellationToken;

        Assert.Same(final, await job.WatchAsync(token).SingleAsync(token));
    }
}
