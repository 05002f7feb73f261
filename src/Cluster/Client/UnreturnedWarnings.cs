namespace Cluster.Client;

/// <summary>Writes to stderr the warnings of calls that return only rows. Each text appears at most once a minute.</summary>
internal static class UnreturnedWarnings
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly HashSet<string> Written = [];
    private static long _since;

    public static void Write(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings.Where(IsNew))
            Console.Error.WriteLine($"warning: {warning}");
    }

    private static bool IsNew(string warning)
    {
        lock (Written)
        {
            if (TimeProvider.System.GetElapsedTime(_since) > Interval)
            {
                Written.Clear();
                _since = TimeProvider.System.GetTimestamp();
            }

            return Written.Add(warning);
        }
    }
}
