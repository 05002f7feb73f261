using Cluster;

/// <summary>Prints and counts the values that are not as they were stored.</summary>
internal static class Checks
{
    public static int Wrong { get; private set; }

    public static void Expect<T>(string what, T right, T found)
    {
        if (EqualityComparer<T>.Default.Equals(right, found))
            return;
        Wrong++;
        Console.WriteLine($"{what}: {found} in place of {right}");
    }

    /// <summary>Streams and sagas continue some time after the silos have started.</summary>
    public static async Task EventuallyAsync(string what, string right, Func<Task<string>> read)
    {
        var found = "";
        for (var attempt = 0; attempt < 360 && found != right; attempt++)
        {
            await Task.Delay(250);
            try
            {
                found = await read();
            }
            catch (ClusterException e)
            {
                found = e.Message;
            }
        }

        Expect(what, right, found);
    }
}
