using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Compute;

/// <summary>Reports that this silo runs without ICU. .NET then throws for a named culture, but normalizes and compares wrongly.</summary>
internal sealed partial class MissingCultures(ILogger<MissingCultures> logger) : IHostedService
{
    private const string Text =
        "A silo runs without ICU, so in your code Normalize changes nothing, strings compare by their code units, and named cultures "
        + "throw. Install libicu there, and turn off InvariantGlobalization and DOTNET_SYSTEM_GLOBALIZATION_INVARIANT.";

    /// <summary>The warning for results that a user's code has computed on this silo, or null if it has ICU.</summary>
    public static string? Warning { get; } = "e\u0301".IsNormalized() ? Text : null;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (Warning is not null)
            LogMissing(logger);

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Warning, Text)]
    private static partial void LogMissing(ILogger logger);
}
