using System.Text;

namespace Cluster.Shared;

internal static class Utf8Console
{
    /// <summary>Makes all output UTF-8. It would follow the console's code page on Windows, and LANG elsewhere.</summary>
    public static void Use()
    {
        try
        {
            if (Console.OutputEncoding.CodePage != Encoding.UTF8.CodePage)
                Console.OutputEncoding = Encoding.UTF8;
        }
        catch (IOException)
        {
            // A Windows service has no console, and so no code page to set.
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
            Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
        }
    }
}
