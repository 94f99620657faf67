bob: {minus: 3, reason: copied a part}
eve: {points: 0, reason: handed in nothing}
dan: {points: 0, reason: does not compile}
