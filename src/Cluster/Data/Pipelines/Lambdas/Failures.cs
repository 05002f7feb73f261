using System.Diagnostics;
using System.Reflection;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>Describes where the user's code threw. The silos have no symbols of uploaded code, so the client adds its lines.</summary>
internal static partial class Failures
{
    private const int MaxFrames = 8;

    /// <summary>The user's stack and the inner exceptions, to follow a message. Empty if the user's code has no part in it.</summary>
    public static string DetailsOf(Exception failure)
    {
        var (details, hasFrames) = ("", false);
        for (var at = failure; at is not null; at = at.InnerException)
        {
            var frames = new StackTrace(at, fNeedFileInfo: true).GetFrames()
                .Where(frame => frame.GetMethod()?.DeclaringType is { } type && TypeShapes.IsUsers(type)).ToList();
            hasFrames |= frames.Count > 0;
            details += at == failure ? "" : $"\n ---> {at.GetType().Name}: {at.Message}";
            details += string.Concat(frames.Where((_, i) => i == 0 || i > frames.Count - MaxFrames).Select(Describe));
        }

        return hasFrames ? details : "";
    }

    /// <summary>A method as the source names it. A lambda has the name of the method that contains it.</summary>
    public static string NameOf(MethodBase method)
    {
        var (type, name) = (method.DeclaringType!, method.Name);
        for (; type is { Name: ['<', ..], DeclaringType: { } outer }; type = outer)
            name = type.Name[1] == '>' ? name : type.Name;

        return $"{TypeNames.Of(type)}.{name.TrimStart('<').Split('>')[0]}";
    }

    /// <summary>Replaces the tokens in a stack with files and lines, for the assemblies whose symbols this program has.</summary>
    public static string WithLines(string message) => Token().Replace(message, place =>
    {
        var path = AppDomain.CurrentDomain.GetAssemblies()
            .FirstOrDefault(assembly => assembly.GetName().Name == place.Groups[1].Value && assembly.Location.Length > 0)?.Location;
        try
        {
            return (path is null ? null : LineOf(path, Number(2), Number(3))) ?? place.Value;
        }
        catch (Exception e) when (e is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            return place.Value;
        }

        int Number(int group) => Convert.ToInt32(place.Groups[group].Value, 16);
    });

    private static string Describe(StackFrame frame)
    {
        var method = frame.GetMethod()!;
        return $"\n   at {NameOf(method)} in " + (frame.GetFileName() is { } file
            ? $"{file}:line {frame.GetFileLineNumber()}"
            : $"{method.Module.Assembly.GetName().Name}.dll:token 0x{method.MetadataToken:x}+0x{Math.Max(0, frame.GetILOffset()):x}");
    }

    private static string? LineOf(string path, int method, int offset)
    {
        using var file = new PEReader(File.OpenRead(path));
        file.TryOpenAssociatedPortablePdb(path, name => File.Exists(name) ? File.OpenRead(name) : null, out var provider, out _);
        using var disposal = provider;
        if (provider?.GetMetadataReader() is not { } symbols)
            return null;

        var points = symbols.GetMethodDebugInformation(MetadataTokens.MethodDefinitionHandle(method)).GetSequencePoints();
        return points.Where(point => !point.IsHidden).Where((point, i) => i == 0 || point.Offset <= offset)
            .Select(point => $"{symbols.GetString(symbols.GetDocument(point.Document).Name)}:line {point.StartLine}").LastOrDefault();
    }

    [GeneratedRegex(@"(\S+)\.dll:token 0x(6[0-9a-f]{6})\+0x([0-9a-f]{1,7})")]
    private static partial Regex Token();
}
