using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Veche.Client;

namespace Veche.DataProtection;

/// <summary>Each element of the key ring as a key of the cluster. Data Protection asks seldom, and waits.</summary>
internal sealed class VecheXmlRepository(IVecheClient client, string prefix) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements() => Task.Run(async () =>
    {
        RangeResult ring = await client.RangeAsync(
            KeyRange.Prefix(prefix), null, new CallSettings { ReadConcern = ReadConcern.Linearizable }).ConfigureAwait(false);
        return ring.Items.Select(static item => XElement.Parse(item.Value.ToString())).ToArray();
    }).GetAwaiter().GetResult();

    public void StoreElement(XElement element, string friendlyName) =>
        Task.Run(() => client.PutAsync(prefix + friendlyName, element.ToString(SaveOptions.DisableFormatting))).GetAwaiter().GetResult();
}
