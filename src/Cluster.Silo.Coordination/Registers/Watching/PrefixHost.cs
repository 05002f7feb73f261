using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Cluster.Silo.Registers.Watching;

/// <summary>The remote interface to a silo's <see cref="PrefixFeeds"/>.</summary>
[Alias("Cluster.Registers.IPrefixHost")]
internal interface IPrefixHost : IGrainService
{
    /// <inheritdoc cref="PrefixFeeds.AnswerAsync"/>
    [Alias("Answer"), ResponseTimeout("00:00:10")]
    Task<PrefixNews> AnswerAsync(PrefixQuestion question);
}

/// <summary>Runs requests off the grain scheduler, because a listing can have many names.</summary>
[Reentrant]
internal sealed class PrefixHost(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, PrefixFeeds feeds)
    : GrainService(id, silo, loggers), IPrefixHost
{
    public Task<PrefixNews> AnswerAsync(PrefixQuestion question) => Task.Run(() => feeds.AnswerAsync(question));
}

/// <summary>Forwards a watcher's request to the named silo.</summary>
internal sealed class PrefixHosts(IServiceProvider services, SiloWatch silos) : GrainServiceClient<IPrefixHost>(services)
{
    public async Task<PrefixReply> AskAsync(string silo, PrefixQuestion question)
    {
        // Around a restart the former incarnation may still be listed.
        var active = silos.Active.ToList();
        var asked = active.Where(member => member.Name == silo).MaxBy(member => member.SiloAddress.Generation);
        var news = asked is null ? null : await GetGrainService(asked.SiloAddress).AnswerAsync(question);
        return new PrefixReply([.. active.Select(member => member.Name).Distinct()], news);
    }
}
