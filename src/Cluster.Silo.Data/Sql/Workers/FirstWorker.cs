using Cluster.Sql;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Sql.Workers;

/// <summary>
/// Starts a query worker with the silo if <see cref="ClusterSqlOptions.KeepWorker"/> is set, and warms it up with a small query.
/// </summary>
internal sealed partial class FirstWorker(QueryWorkers workers, IOptions<ClusterSqlOptions> options, ILogger<FirstWorker> logger)
    : BackgroundService
{
    private const string Query =
        "SELECT range::VARCHAR AS name, count(*), sum(range), avg(range) FROM range(2) GROUP BY name ORDER BY name";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var question = new SqlQuestion(Query, SqlQuery.FromText(Query).ParameterBytes(), AppContext.BaseDirectory, int.MaxValue);
        try
        {
            if (options.Value.KeepWorker && await workers.RunAsync(question, stoppingToken).ConfigureAwait(false) is { Error: { } error })
                LogNotStarted(logger, error);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A background service that throws stops the silo, which can serve without this worker.
            LogNotStarted(logger, e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The query worker that Cluster:Sql:KeepWorker asks for did not answer: {Reason}")]
    private static partial void LogNotStarted(ILogger logger, string reason);
}
