namespace Cluster.Cli.Backup;

/// <summary>Reports the transferred bytes on stderr, at most once a second.</summary>
internal sealed class TransferProgress(CommandContext context, string verb) : IProgress<long>
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private long _reportedAt = context.Terminal.Time.GetTimestamp();

    public void Report(long value)
    {
        if (context.Terminal.Time.GetElapsedTime(_reportedAt) >= ReportInterval)
        {
            _reportedAt = context.Terminal.Time.GetTimestamp();
            context.WriteNote($"{ByteSize.Format(value)} {verb}");
        }
    }
}
