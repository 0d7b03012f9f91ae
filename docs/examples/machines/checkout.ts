/**
 * A checkout that charges a card, and gives up waiting after five seconds. It has a fault.
 *
 * @module
 */
import { assign, fromPromise, setup, type SnapshotFrom } from "xstate";

export const checkout = setup({
  types: { context: {} as { charges: number } },
  actors: { charge: fromPromise(() => fetch("/charge", { method: "POST" })) },
  actions: {
    countCharge: assign({ charges: ({ context }) => context.charges + 1 }),
    forgetCharge: assign({ charges: ({ context }) => context.charges - 1 }),
  },
}).createMachine({
  id: "checkout",
  context: { charges: 0 },
  initial: "cart",
  states: {
    cart: { on: { pay: "paying" } },
    paying: {
      entry: "countCharge",
      invoke: {
        src: "charge",
        onDone: "paid",
        onError: { target: "cart", actions: "forgetCharge" },
      },
      after: { 5000: "cart" },
    },
    paid: { on: { ship: "shipped", cancel: "refunding" } },
    refunding: {},
    refunded: { type: "final" },
    shipped: { type: "final" },
  },
});

type State = SnapshotFrom<typeof checkout>;

export const always = {
  "the card is charged at most once": ({ context }: State) => context.charges <= 1,
};

export const sometimes = { "an order is shipped": (state: State) => state.matches("shipped") };

export const within = ({ context }: State) => context.charges <= 2;
