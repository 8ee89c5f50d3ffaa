// The columns that the tables of hubs and rooms share.
import { html } from "./lib/preact.js";
import { isSlow, latencyText, levelOfCalls, rateText } from "./activityfigures.js";
import { number, signs } from "./fleet.js";

export const CallHeadings = ({ hasRefusals }) => html`
  <th class="right">Calls/s</th><th class="right">Calls</th>${hasRefusals && html`<th class="right">Refused</th>`}
  <th class="right">Errors</th><th class="right">Median</th><th class="right" title="99 % of the calls are faster">99 %</th>`;

/** @param calls The figures of the last minute, if the workers report them. */
export const CallCells = ({ calls, perSecond = calls?.perSecond, hasRefusals }) => html`
  <td class="right number ${perSecond ? "" : "quiet"}" data-name="calls/s">${rateText(perSecond)}</td>
  <${Amount} name="calls" value=${calls?.count}/>
  ${hasRefusals && html`<${Amount} name="refused" value=${calls.refused}/>`}
  ${calls?.errors > 0
    ? html`<td class="right number marked level-${levelOfCalls(calls)}" data-name="errors"><span aria-hidden="true">${signs[levelOfCalls(calls)]} </span>${number.format(calls.errors)}</td>`
    : html`<${Amount} name="errors" value=${calls?.errors}/>`}
  <td class="right number ${calls?.medianMs == null ? "quiet" : ""}" data-name="median">${latencyText(calls?.medianMs)}</td>
  <td class="right number ${isSlow(calls) ? "marked level-1" : calls?.p99Ms == null ? "quiet" : ""}" data-name="99 %">${latencyText(calls?.p99Ms)}</td>`;

export const Amount = ({ name, value }) => html`<td class="right number ${value ? "" : "quiet"}" data-name=${name}>${value == null ? "–" : number.format(value)}</td>`;
