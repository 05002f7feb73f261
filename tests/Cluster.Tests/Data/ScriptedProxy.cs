using System.Reflection;

namespace Cluster.Tests.Data;

/// <summary>Answers every call of an interface with the next result of a function.</summary>
public class ScriptedProxy : DispatchProxy
{
    private Func<object> _next = null!;

    public static T Of<T>(Func<object> next) where T : class
    {
        var proxy = Create<T, ScriptedProxy>();
        ((ScriptedProxy)(object)proxy)._next = next;
        return proxy;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => _next();
}
