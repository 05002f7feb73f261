using System.Collections;

namespace Cluster.Query;

/// <summary>Lists as parameters, for <c>WHERE id IN {ids}</c>.</summary>
internal static class ParameterList
{
    /// <summary>Converts a list to a typed list, from which DuckDB infers the element type.</summary>
    /// <exception cref="QueryException">Its elements are of several types, or lists or maps themselves.</exception>
    public static object Of(List<object?> list)
    {
        var type = list.Find(item => item is not null)?.GetType() ?? typeof(string);
        if (list.Exists(item => item is not null && item.GetType() != type))
            throw new QueryException("A list that is a parameter must have elements of one type.");

        if (type == typeof(List<object?>) || type == typeof(Dictionary<string, object?>))
            throw new QueryException("A list that is a parameter takes plain values, and no lists or maps.");

        var element = type.IsValueType && list.Contains(null) ? typeof(Nullable<>).MakeGenericType(type) : type;
        var typed = (IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(element))!;
        list.ForEach(item => typed.Add(item));
        return typed;
    }
}
